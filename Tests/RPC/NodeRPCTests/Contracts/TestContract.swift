import StarlingBlocks
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingTestChains

/// Contracts of a few instructions, in the genesis of a node whose own EVM executes them.
enum TestContract: UInt8, CaseIterable {
    /// Returns GASPRICE, BASEFEE, NUMBER, TIMESTAMP and COINBASE.
    case probe = 1
    /// Adds 1 to slot 0, and returns the sum.
    case counter
    /// Calls the counter with the first four bytes of its input, and returns what that returns.
    case forwarder
    /// Never ends.
    case loop
    /// Undoes everything, and gives its input as the reason.
    case refuser
    /// Writes a log without data, and passes its ether on to the counter.
    case payer

    var address: Address { Address((0..<19).map { _ in 0xc0 } + [rawValue]) ?? .zero }

    private var code: String {
        switch self {
        case .probe: "3a600052486020524360405242606052416080 5260a06000f3".filter { $0 != " " }
        case .counter: "600054600101806000556000526020 6000f3".filter { $0 != " " }
        case .forwarder:
            "6004600060003760206000600460006000 73\(Self.counter.address.hex)5af15060206000f3".filter { $0 != " " }
        case .loop: "5b600056"
        case .refuser: "366000600037366000fd"
        case .payer: "60006000a060006000600060003473\(Self.counter.address.hex)5af100"
        }
    }

    static func node(
        store: any KeyValueStore = MemoryStore(), executor: (any BlockExecutor)? = EVMExecutor(),
        fork: Fork? = TestFork.selected
    ) throws
        -> TestNode
    {
        try TestNode(store: store, executor: executor, fork: fork) { genesis in
            genesis.setAlloc(
                genesis.alloc
                    + allCases.map { contract in
                        let account = GenesisAccount(balance: .zero, nonce: 1, code: [UInt8](hex: contract.code) ?? [])
                        return GenesisAllocation(address: contract.address, account: account)
                    })
        }
    }
}
