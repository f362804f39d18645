import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingLab
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The proof-of-stake chain of a `PublicNetworkRun`. All simulated clients serve its store.
struct PublicChain {
    static let id: UInt64 = 4242
    static let slotSeconds: UInt64 = 12
    /// The head when the run starts.
    static let initialHead: UInt64 = 200
    private static let keys: [PrivateKey] = (0..<12).map {
        var random = NodeRandom(seed: UInt64($0), stream: 0x7075_626c)
        return PrivateKey.generate(using: &random)
    }
    /// More transactions than Nethermind's flood limit, with a tip so low that no block includes them.
    static let cheapTransactions: [Transaction] = keys.dropFirst().flatMap { key in
        (0..<64).map { transfer($0, from: key, tip: 1) }
    }

    let genesis: Genesis
    let forkID: ForkID
    let store = ChainStore(MemoryStore())
    private let importer: ChainImporter

    init(now: Instant) throws {
        var genesis = Genesis.devnet(chainID: Self.id)
        genesis.config.clique = nil
        genesis.config.shanghaiTime = 0
        genesis.extraData = []
        genesis.difficulty = .zero
        genesis.timestamp = now.unixSeconds - (Self.initialHead + 1) * Self.slotSeconds
        genesis.setAlloc(
            Self.keys.map {
                GenesisAllocation(address: $0.publicKey.address, account: GenesisAccount(balance: UInt256(UInt64.max)))
            })
        self.genesis = genesis
        try GenesisState.commit(genesis, into: store, networkID: Self.id)
        forkID = ForkSchedule(
            config: genesis.config, genesisHash: try store.canonicalHash(0) ?? .zero, genesisTime: genesis.timestamp
        )
        .forkID(number: 0, time: genesis.timestamp)
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: EVMExecutor())
        for _ in 0..<Self.initialHead { _ = try grow(now: now) }
    }

    /// Adds a block with a transfer to a new account.
    func grow(now: Instant) throws -> Block {
        guard let parent = try store.head() else { throw ScenarioError("the chain has no head") }
        var draft = BlockDraft(parent: parent.hash, timestamp: parent.timestamp + Self.slotSeconds, author: Address())
        draft.difficulty = .zero
        draft.withdrawals = []
        let transfer = RecoveredTransaction(
            Self.transfer(parent.number, from: Self.keys[0], tip: 1_000_000_000), sender: Self.keys[0].publicKey.address
        )
        let built = try BlockBuilder(chain: store, config: genesis.config, executor: EVMExecutor())
            .build(on: parent, transactions: [transfer], draft: draft)
        var known = ImportKnowledge.checkedBodies
        known.executions = [built.execution]
        let failure =
            importer.insert(built.block, known: known, now: now).failure
            ?? importer.setHead(built.block.hash, now: now).failure
        if let failure { throw failure.error }
        return built.block
    }

    /// The size of the calldata varies, so that neighbouring blocks have different receipts.
    private static func transfer(_ nonce: UInt64, from key: PrivateKey, tip: UInt256) -> Transaction {
        DynamicFeeTransaction(
            chainID: id, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: 30_000_000_000, gasLimit: 22_000,
            to: Address(lastBytesOf: Keccak256.hash("\(nonce)".utf8)), value: 1,
            data: [UInt8](repeating: 1, count: Int(nonce % 16))
        ).signed(by: key)
    }
}
