import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import Synchronization
import Testing

@testable import StarlingBlockImport

struct PrefetchTests {
    /// Prefetches at once, and records the keys of the state that are first read outside a prefetch.
    private final class Store: KeyValueStore {
        private let memory = MemoryStore()
        let reads = Mutex<(isPrefetching: Bool, warm: Set<[UInt8]>, cold: [Column])>((false, [], []))
        let absentNodes = Mutex<Set<[UInt8]>>([])

        func exceedsCache(_ columns: [Column]) -> Bool { true }

        func prefetch(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch {
            reads.withLock { $0 = (true, [], []) }
            for index in 0..<count { read(index) }
            reads.withLock { $0.isPrefetching = false }
            return Prefetch {}
        }

        func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
            reads.withLock { if $0.warm.insert(key).inserted, !$0.isPrefetching { $0.cold.append(column) } }
            let value = memory.get(key, in: column)
            if value == nil, column == .trieNodes { absentNodes.withLock { _ = $0.insert(key) } }
            return value
        }

        func scan(
            _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool
        ) throws(StorageError) {
            memory.scan(column, from: start, reverse: reverse, limit: limit, body)
        }

        func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) { memory.write(batch, durable: durable) }
        func snapshot() throws(StorageError) -> any KeyValueReader { memory.snapshot() }
        func close() {}
    }

    @Test func theSlotsAndTrieNodesOfABlockAreReadBeforeItsExecution() throws {
        let fixture = try CliqueFixture(signers: "A")
        // SSTORE(CALLVALUE, 2), in a storage of 1,000 slots.
        var contract = GenesisAccount(balance: .zero)
        contract.code = [0x60, 2, 0x34, 0x55]
        for slot in 0..<1_000 as Range<UInt64> { contract.storage[UInt256(slot).bigEndian] = UInt256(1).bigEndian }
        var genesis = fixture.genesis
        genesis.setAlloc([
            GenesisAllocation(address: CliqueFixture.address("Q"), account: contract),
            GenesisAllocation(
                address: CliqueFixture.address("X"), account: GenesisAccount(balance: CliqueFixture.ether)),
        ])
        let store = Store()
        let chain = ChainStore(store)
        try GenesisState.commit(genesis, into: chain)
        let head = try #require(try chain.head())
        let calls = try (0..<20 as Range<UInt64>).map { try RecoveredTransaction(recovering: Self.call(nonce: $0)) }
        let draft = BlockDraft(parent: head.hash, timestamp: head.timestamp + 1, author: CliqueFixture.address("A"))
        let block = try BlockBuilder(chain: chain, config: genesis.config, executor: EVMExecutor())
            .build(on: head, transactions: calls, draft: draft).block
        try #require(block.transactions.count == 20)

        store.reads.withLock { $0 = (false, [], []) }
        store.absentNodes.withLock { $0 = [] }
        let importer = ChainImporter(
            chain: chain, config: genesis.config, rules: fixture.rules, executor: EVMExecutor())
        var state = WorldState(try #require(try StateReader(after: head.hash, in: store)))
        let context = BlockContext(block.header, author: draft.author)
        _ = try importer.execute(block, by: EVMExecutor(), on: &state, in: context, ImportKnowledge())
        let cold = store.reads.withLock { $0.cold }
        // Only the two roots, and the path to the author, remain.
        #expect(!cold.contains(.slots) && cold.count { $0 == .trieNodes } <= 3, "\(cold.map(\.name))")
        // Few of the 20 paths end with a lookup of their leaf.
        #expect(store.absentNodes.withLock { $0.count } <= 6)
    }

    @Test func aTransactionThatLoopsOnlyOnTheParentsStateIsAbandoned() throws {
        // While slot 0 is zero, it reads one new slot for every 1,600 gas.
        var contract = GenesisAccount(balance: .zero)
        contract.code = [0x5b, 0x5a, 0x54, 0x50, 0x60, 0, 0x54, 0x15, 0x60, 0, 0x57]
        contract.storage[UInt256(1).bigEndian] = UInt256(1).bigEndian
        var genesis = try CliqueFixture(signers: "A").genesis
        genesis.setAlloc([GenesisAllocation(address: CliqueFixture.address("Q"), account: contract)])
        let store = Store()
        let head = try GenesisState.commit(genesis, into: ChainStore(store))
        let call = LegacyTransaction(nonce: 0, gasPrice: 1, gasLimit: 61_000_000, to: CliqueFixture.address("Q"))
            .signed(by: CliqueFixture.key("X"), chainID: 7)
        let state = WorldState(try #require(try StateReader(after: head.hash, in: store)))
        let context = BlockContext(number: 1, timestamp: 1, gasLimit: 1 << 50, baseFee: nil, author: .zero)
        _ = StatePrefetch(state, in: store, EVMExecutor(), context, genesis.config)?
            .start(SenderRecovery([call] + (1...3).map(Self.call), at: .istanbul), [], accessList: nil)
        let reads = store.reads.withLock { $0.warm.count }
        #expect((1_000..<10_000).contains(reads))
    }

    @Test("an access list replaces speculative execution, and its read slots count too", arguments: [true, false])
    func accessList(isValid: Bool) throws {
        let address = CliqueFixture.address("Q")
        var contract = GenesisAccount(balance: 1)
        for slot in 0..<1_000 as Range<UInt64> { contract.storage[UInt256(slot).bigEndian] = UInt256(1).bigEndian }
        var genesis = try CliqueFixture(signers: "A").genesis
        genesis.setAlloc([GenesisAllocation(address: address, account: contract)])
        let store = Store()
        let head = try GenesisState.commit(genesis, into: ChainStore(store))
        var writer = RLPWriter()
        writer.list { accounts in
            accounts.list { fields in
                fields.write(address)
                fields.list { writes in
                    writes.list { write in
                        write.write(UInt256(500))
                        write.list { $0.list { change in for number in [1, 2] as [UInt64] { change.write(number) } } }
                    }
                }
                fields.list { reads in for slot in 0..<100 as Range<UInt64> { reads.write(slot) } }
                for _ in 0..<(isValid ? 3 : 2) { fields.list { _ in } }
            }
        }
        var state = WorldState(try #require(try StateReader(after: head.hash, in: store)))
        let context = BlockContext(number: 1, timestamp: 1, gasLimit: 1 << 30, baseFee: nil, author: .zero)
        store.reads.withLock { $0 = (false, [], []) }
        _ = StatePrefetch(state, in: store, EVMExecutor(), context, genesis.config)?
            .start(SenderRecovery([], at: .amsterdam), [], accessList: writer.bytes)
        for slot in 0..<100 as Range<UInt64> { #expect(try state.slot(UInt256(slot).bigEndian, of: address) == 1) }
        try state.setSlot(UInt256(500).bigEndian, of: address, to: 2)
        _ = try state.root()
        let cold = store.reads.withLock { $0.cold }
        #expect(cold.count { $0 == .slots } == (isValid ? 0 : 101))
        #expect((cold.count { $0 == .trieNodes } <= 1) == isValid)
    }

    private static func call(nonce: UInt64) -> Transaction {
        LegacyTransaction(
            nonce: nonce, gasPrice: 1, gasLimit: 60_000, to: CliqueFixture.address("Q"), value: UInt256(nonce * 7)
        ).signed(by: CliqueFixture.key("X"), chainID: 7)
    }
}
