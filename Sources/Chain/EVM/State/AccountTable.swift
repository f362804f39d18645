import StarlingBlocks
import StarlingPrimitives

/// An account that the transaction has accessed.
struct JournalAccount {
    let address: Address
    /// The state before the transaction; nil if the account didn't exist.
    var original: Account?
    /// The current state, with the storage root of `original`; empty if the account doesn't exist.
    var current = Account()
    /// Loaded on first use.
    var code: ContractCode?
    var flags: Flags = []

    struct Flags: OptionSet {
        let rawValue: UInt8

        /// The account has been read from the state source.
        static let isLoaded = Flags(rawValue: 1)
        /// The account exists, though it may be empty.
        static let exists = Flags(rawValue: 2)
        /// The account is in the accessed set (EIP-2929).
        static let isWarm = Flags(rawValue: 4)
        /// The account is deleted at the end of the transaction if it is empty (EIP-161).
        static let isTouched = Flags(rawValue: 8)
        /// Its contract was created in this transaction (EIP-6780).
        static let isNew = Flags(rawValue: 16)
        /// The account has self-destructed, and is deleted at the end of the transaction.
        static let isDestroyed = Flags(rawValue: 32)
    }
}

struct AccountTable {
    private(set) var accounts = UnsafeArray<JournalAccount>(capacity: 16)
    private var lookup = HashIndex()
    private let hash: SeededHash

    init(_ hash: SeededHash) { self.hash = hash }

    /// Returns the index of an account, adding it if necessary.
    mutating func index(of address: Address) -> Int {
        let hashed = hash(UInt256(address))
        let accounts = accounts
        if let index = lookup.find(hashed, where: { accounts[$0].pointee.address == address }) { return index }
        let index = accounts.count
        let hash = hash
        lookup.insert(index, hashed) { hash(UInt256(accounts[$0].pointee.address)) }
        self.accounts.append(JournalAccount(address: address))
        return index
    }

    func free() {
        accounts.free()
        lookup.free()
    }
}
