public import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
import StarlingKeyValue
public import StarlingPrimitives
public import StarlingStorage

/// The state after a block, with uncommitted changes on top.
///
/// Accounts and slots are read once, with one look-up each, and cached. Changes stay in memory until `commit`. Within a
/// transaction, they can be rolled back. The value's memory grows with the accounts and slots used (`cachedCount`), so
/// make a new one for each block. The store caches what several blocks read.
public struct WorldState: Sendable {
    let reader: StateReader
    /// The tries with all changes up to the last call of `root`; nil before the first one.
    var tries: StateTries?
    /// The cached accounts. The value is nil if the account is known not to exist.
    var accounts: [Address: Account?] = [:]
    /// The cached slots of each account.
    var slots: [Address: [Hash32: UInt256]] = [:]
    /// The accounts whose storage was empty at some call of `root`. Any slots that `reader` has for them are stale.
    var emptied: Set<Address> = []
    /// The code that was set, by hash. It is kept after a commit, because `reader` may be an older snapshot.
    private(set) var codes: [Hash32: ContractCode] = [:]
    /// The hashes of the code that was set since the last commit.
    var newCodes: Set<Hash32> = []
    /// The codes that were read since the last commit, and their size.
    private var readCodes: [Hash32: ContractCode] = [:]
    private var readCodeBytes = 0
    /// The maximum of `readCodeBytes`. A block can read far more.
    private var maxReadCodeBytes: Int = 32 << 20
    var ancestors: AncestorHashes = .init()
    /// The time limit of the block that is being imported on this state.
    package var deadline: ImportDeadline?
    /// The last account whose slot was read, with its hash. The next slot mostly belongs to it too.
    var lastOwner: (address: Address, hash: Hash32)?
    /// The accounts that may differ from the tries, each with its value in the tries.
    var changedAccounts: [Address: Account?] = [:]
    /// The accounts that `root` has put into the tries since the last commit.
    var updatedAccounts: Set<Address> = []
    /// The slots that may differ from the tries, each with its value in the tries.
    var changedSlots: [Address: [Hash32: UInt256]] = [:]
    /// The current block's state accesses and gas; nil before Amsterdam.
    var record: BlockRecord?
    /// The values that the current transaction has replaced, in order.
    var journal: [Replaced] = []

    enum Replaced: Sendable {
        case account(Address, Account?)
        case slot(Address, Hash32, UInt256)
        case slots(Address, [Hash32: UInt256], changed: [Hash32: UInt256])
    }

    /// Creates a state on top of a reader, without changes.
    public init(_ reader: StateReader = .empty) { self.reader = reader }

    /// The state after a block, in a snapshot of the store: later imports don't change it.
    ///
    /// - Throws: `stateNotKept` if the state after this block was pruned, or never stored.
    public init(after block: Hash32, in chain: ChainStore) throws(ExecutionError) {
        do throws(StateError) { self.init(try chain.state(after: block)) } catch { throw ExecutionError(error) }
    }

    /// From Amsterdam on, the gas that counts for the current block: the larger of execution gas and state gas (EIP-8037).
    package var separateBlockGas: UInt64? { record?.gasUsed }

    /// From Amsterdam on, the highest gas limit that the current block's next transaction may have (EIP-8037).
    package func maxGasLimit(in context: BlockContext) -> UInt64? { record?.room(in: context) }

    /// The number of trie nodes, accounts and slots in memory.
    ///
    /// - Complexity: O(accounts with cached slots).
    public var cachedCount: Int {
        (tries?.nodeCount ?? 0) + accounts.count + slots.values.reduce(0) { $0 + $1.count }
    }

    /// The account at an address; nil if there is none.
    ///
    /// - Throws: `storage`.
    public mutating func account(_ address: Address) throws(ExecutionError) -> Account? {
        if let known = accounts[address] { return known }
        let account = try reading { () throws(StorageError) in try reader.account(Keccak256.hash(address)) }
        accounts[address] = .some(account)
        return account
    }

    /// Replaces an account. With nil, removes the account and its storage.
    ///
    /// - Throws: `storage`, because the old account is read for a rollback.
    public mutating func setAccount(_ account: Account?, at address: Address) throws(ExecutionError) {
        let old = try self.account(address)
        journal.append(.account(address, old))
        if changedAccounts[address] == nil { changedAccounts[address] = .some(old) }
        if account == nil {
            // Journal this even if no slot is cached, so that a rollback discards the slots cached for a recreated
            // account.
            let (old, changed) = (slots.removeValue(forKey: address), changedSlots.removeValue(forKey: address))
            journal.append(.slots(address, old ?? [:], changed: changed ?? [:]))
        }
        accounts[address] = .some(account)
    }

    /// Adds an amount in wei to a balance. This creates the account if it doesn't exist, even for an amount of zero.
    ///
    /// - Throws: `balanceOverflow`, `storage`.
    public mutating func add(_ amount: UInt256, to address: Address) throws(ExecutionError) {
        var account = try account(address) ?? Account()
        guard let balance = account.balance.adding(amount) else { throw .balanceOverflow(address) }
        account.balance = balance
        try setAccount(account, at: address)
    }

    /// The code of an account; empty if it has none.
    ///
    /// - Throws: `storage`; `malformedState` if the store lacks the code.
    public mutating func code(of address: Address) throws(ExecutionError) -> [UInt8] {
        guard let account = try account(address), account.hasCode else { return [] }
        return try contractCode(account.codeHash, of: address).bytes
    }

    /// Returns the code with this hash. `address` only names the account in an error.
    mutating func contractCode(_ hash: Hash32, of address: Address) throws(ExecutionError) -> ContractCode {
        if let code = readCodes[hash] ?? codes[hash] { return code }
        let code = try reading { () throws(StorageError) in try reader.code(hash) { ContractCode($0, hash: hash) } }
        guard let code else { throw .malformedState(address) }
        if readCodeBytes + code.count > maxReadCodeBytes { releaseReadCodes() }
        readCodeBytes += code.count
        readCodes[hash] = code
        return code
    }

    /// Raises the limit of the code cache, for the single state on which a block is built or imported.
    package mutating func raiseCodeLimit() { maxReadCodeBytes = 256 << 20 }

    mutating func releaseReadCodes() {
        readCodes = [:]
        readCodeBytes = 0
    }

    /// Records newly set code, for the next commit.
    mutating func add(_ code: ContractCode) {
        guard !code.bytes.isEmpty else { return }
        codes[code.hash] = code
        newCodes.insert(code.hash)
    }

    /// Sets the code of an account. This creates the account if it doesn't exist.
    ///
    /// - Throws: `storage`.
    public mutating func setCode(_ bytes: [UInt8], of address: Address) throws(ExecutionError) {
        var account = try account(address) ?? Account()
        let code = ContractCode(bytes)
        account.codeHash = code.hash
        add(code)
        try setAccount(account, at: address)
    }

    func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ExecutionError) -> Value {
        do throws(StorageError) { return try body() } catch { throw .storage(error) }
    }
}
