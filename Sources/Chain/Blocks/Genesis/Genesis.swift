public import StarlingPrimitives

/// The first block of a chain and its initial accounts: the content of go-ethereum's genesis.json, under the same
/// names.
///
/// `GenesisState` (of `Execution`) computes the state root from `alloc`.
public struct Genesis: Hashable, Sendable {
    /// The chain's id, forks and engine.
    public var config: ChainConfig
    /// The header's nonce.
    public var nonce: UInt64 = 0
    /// Seconds since the Unix epoch.
    public var timestamp: UInt64 = 0
    /// The header's extra data; with Clique, the list of signers.
    public var extraData: [UInt8] = []
    /// The header's gas limit. Zero selects go-ethereum's default, 4,712,388.
    public var gasLimit: UInt64
    /// The header's difficulty.
    public var difficulty: UInt256
    /// The header's mix hash.
    public var mixHash = Hash32()
    /// The header's `beneficiary`.
    public var coinbase = Address()
    /// The accounts, ascending by address, each address once.
    public private(set) var alloc: [GenesisAllocation] = []
    private var memo: Memo = .init()
    /// The header's gas used.
    public var gasUsed: UInt64 = 0
    /// The header's parent hash; usually zero.
    public var parentHash = Hash32()
    /// The header's base fee in wei. Nil stands for 1 gwei if London is active at block 0, else for none.
    public var baseFeePerGas: UInt256?
    /// Whether a nil `baseFeePerGas` means no base fee although London is active at block 0. Besu does this if the
    /// config doesn't name London.
    package var lacksBaseFee = false
    /// The header's excess blob gas (EIP-4844); nil stands for 0.
    public var excessBlobGas: UInt64?
    /// The header's blob gas used (EIP-4844); nil stands for 0.
    public var blobGasUsed: UInt64?
    /// The header's slot number (Amsterdam); nil stands for 0.
    public var slotNumber: UInt64?

    public init(config: ChainConfig, gasLimit: UInt64, difficulty: UInt256, alloc: [GenesisAllocation] = []) {
        self.config = config
        self.gasLimit = gasLimit
        self.difficulty = difficulty
        setAlloc(alloc)
    }

    /// Replaces the accounts. If an address occurs more than once, the last account is used.
    public mutating func setAlloc(_ accounts: [GenesisAllocation]) {
        memo = Memo()
        var unique: [Address: GenesisAccount] = [:]
        for (address, account) in accounts.map({ ($0.address, $0.account) }) { unique[address] = account }
        alloc = unique.map { GenesisAllocation(address: $0.key, account: $0.value) }.sorted { $0.address < $1.address }
    }

    /// The state root of `alloc`, if it was set with the accounts.
    package var knownStateRoot: Hash32? { memo.stateRoot }

    /// - Parameter accounts: ascending by address, each address once.
    package mutating func setAlloc(sorted accounts: [GenesisAllocation], stateRoot: Hash32) {
        alloc = accounts
        memo.stateRoot = stateRoot
    }

    /// Derived values, which don't affect equality.
    private struct Memo: Hashable {
        var stateRoot: Hash32?

        static func == (_: Memo, _: Memo) -> Bool { true }
        func hash(into _: inout Hasher) {}
    }

    private static let defaultGasLimit: UInt64 = 4_712_388

    /// The genesis header with this state root.
    public func header(stateRoot: Hash32) -> Header {
        var header = Header()
        header.parentHash = parentHash
        header.beneficiary = coinbase
        header.stateRoot = stateRoot
        header.difficulty = difficulty
        header.gasLimit = gasLimit == 0 ? Self.defaultGasLimit : gasLimit
        header.gasUsed = gasUsed
        header.timestamp = timestamp
        header.extraData = extraData
        header.mixHash = mixHash
        header.nonce = nonce
        header.baseFeePerGas = baseFeePerGas ?? (config.isLondon(0) && !lacksBaseFee ? GasRules.initialBaseFee : nil)
        setForkFields(of: &header)
        return header
    }

    /// The genesis as earlier releases parsed the same file, if its base fee differs; otherwise nil. Chains that were
    /// created with it can continue.
    package var ofEarlierReleases: Genesis? {
        guard lacksBaseFee || baseFeePerGas != nil && !config.isLondon(0) else { return nil }
        var earlier = self
        earlier.lacksBaseFee = false
        if !config.isLondon(0) { earlier.baseFeePerGas = nil }
        return earlier
    }

    private func setForkFields(of header: inout Header) {
        let fork = config.fork(number: 0, time: timestamp)
        if fork >= .shanghai { header.withdrawalsRoot = .emptyTrieRoot }
        if fork >= .cancun {
            header.blobGasUsed = blobGasUsed ?? 0
            header.excessBlobGas = excessBlobGas ?? 0
            header.parentBeaconBlockRoot = .zero
        }
        if fork >= .prague { header.requestsHash = .emptyRequestsHash }
        if fork >= .amsterdam {
            header.blockAccessListHash = .emptyListHash
            header.slotNumber = slotNumber ?? 0
        }
    }

    /// The genesis block with this state root. It has no transactions.
    public func block(stateRoot: Hash32) -> Block {
        let header = header(stateRoot: stateRoot)
        return Block(header: header, body: BlockBody(withdrawals: header.withdrawalsRoot == nil ? nil : []))
    }
}

/// An address and its account at genesis.
public struct GenesisAllocation: Hashable, Sendable {
    /// The account's address.
    public var address: Address
    /// The account's initial state.
    public var account: GenesisAccount

    public init(address: Address, account: GenesisAccount) {
        self.address = address
        self.account = account
    }
}

/// An account at genesis.
public struct GenesisAccount: Hashable, Sendable {
    /// In wei.
    public var balance: UInt256
    /// The account's initial nonce.
    public var nonce: UInt64
    /// The contract code; empty for none.
    public var code: [UInt8]
    /// Values by storage slot; zero values are not stored.
    public var storage: [Hash32: Hash32]

    public init(balance: UInt256, nonce: UInt64 = 0, code: [UInt8] = [], storage: [Hash32: Hash32] = [:]) {
        self.balance = balance
        self.nonce = nonce
        self.code = code
        self.storage = storage
    }
}
