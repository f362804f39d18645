import StarlingBlocks
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Synchronization
import Testing

/// Forwards to the built-in EVM, and counts its transactions and system calls.
private final class CountingExecutor: BlockExecutor {
    let underlyingEVM: EVMExecutor?
    let transactions: Mutex<Int> = Mutex(0)
    let systemCalls: Mutex<Int> = Mutex(0)

    init(declaresEVM: Bool = true) { underlyingEVM = declaresEVM ? EVMExecutor() : nil }

    func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        transactions.withLock { $0 += 1 }
        return try EVMExecutor().apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
    }

    func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        try EVMExecutor().check(transaction, on: &state, in: context, config: config)
    }

    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        systemCalls.withLock { $0 += 1 }
        return try EVMExecutor().callAsSystem(contract, input, on: &state, in: context, config: config)
    }
}

/// Prefetches synchronously, and counts the reads of storage slots.
private final class SlotCountingStore: KeyValueStore {
    private let memory: MemoryStore
    let slotReads: Mutex<Int> = Mutex(0)

    init(_ memory: MemoryStore) { self.memory = memory }

    func exceedsCache(_ columns: [Column]) -> Bool { true }

    func prefetch(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch {
        for index in 0..<count { read(index) }
        return Prefetch {}
    }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        if column == .slots { slotReads.withLock { $0 += 1 } }
        return memory.get(key, in: column)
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

@Suite("An executor that wraps the built-in EVM")
struct WrappingExecutorTests {
    @Test("slots are prefetched if it declares its EVM, and it never sees a speculative run", arguments: [true, false])
    func prefetch(declaresEVM: Bool) throws {
        var net = try Devnet()
        // SLOAD(0)
        try net.state.setCode([0x60, 0, 0x54], of: Devnet.stranger)
        try net.state.setSlot(.zero, of: Devnet.stranger, to: 1)
        try net.states.commit(&net.state)
        let store = SlotCountingStore(net.states.store)
        let state = WorldState(try #require(try StateReader(after: net.states.head.hash, in: store)))
        let calls = (0..<4).map { Devnet.transfer(from: $0, gasLimit: 100_000) }
        let executor = CountingExecutor(declaresEVM: declaresEVM)
        _ = StatePrefetch(state, in: store, executor, net.context, net.config)?
            .start(SenderRecovery(calls, at: net.fork), [], accessList: nil)
        #expect(store.slotReads.withLock { $0 > 0 } == declaresEVM)
        #expect(executor.transactions.withLock { $0 } == 0)
    }

    @Test("it executes every transaction and system call of a block itself")
    func block() throws {
        var net = try Devnet(at: .cancun)
        net.context.excessBlobGas = 0
        try net.state.setCode([0x00], of: SystemContracts.beaconRoots)
        let transfers = try (0..<2).map { try RecoveredTransaction(recovering: Devnet.transfer(from: $0)) }
        let executor = CountingExecutor()
        let outcome = try executor.execute(transfers, on: &net.state, in: net.context, config: net.config)
        #expect(outcome.gasUsed == 42_000)
        #expect(executor.transactions.withLock { $0 } == 2)
        #expect(executor.systemCalls.withLock { $0 } == 1)
    }

    @Test("Amsterdam is refused, because the access list would be incomplete")
    func amsterdam() throws {
        var net = try Devnet(at: .osaka)
        net.config.amsterdamTime = 0
        #expect(throws: ExecutionError.unsupportedFork(.amsterdam)) {
            try CountingExecutor().begin(on: &net.state, in: net.context, config: net.config)
        }
    }
}
