import NIOCore
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingExecution
import StarlingKeyValue
import StarlingPlugins
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTestIO
import Synchronization
import Testing

/// `SocketExecutor` with programs that answer, hang, end and lie. Examples/contracts has a real one.
@Suite("Transactions executed by another program", .timeLimit(.minutes(1)))
struct SocketExecutorTests {
    private static let contract = Address([UInt8](repeating: 0xc0, count: 20)) ?? .zero
    private static let slot = Hash32([UInt8](repeating: 7, count: 32)) ?? .zero

    private let genesis = Genesis.devnet()
    private let chain = ChainStore(MemoryStore())
    private let head: ChainHead

    init() throws {
        try GenesisState.commit(genesis, into: chain)
        head = try #require(try chain.head())
    }

    private func execute(
        _ executor: any ContractExecutor, nonce: UInt64 = 0, to recipient: Address = contract
    ) throws(ExecutionError) -> TransactionResult {
        var next = head.header
        (next.number, next.parentHash) = (1, head.hash)
        let transaction = LegacyTransaction(
            nonce: nonce, gasPrice: 1_000_000_000, gasLimit: 100_000, to: recipient, value: 1
        ).signed(by: DevAccounts.key(0), chainID: genesis.config.chainID)
        var state = try WorldState(after: head.hash, in: chain)
        try state.setCode([0xfe, 0xff], of: Self.contract)
        try state.setSlot(Self.slot, of: Self.contract, to: 9)
        return try executor.execute(
            RecoveredTransaction(recovering: transaction), on: &state, in: BlockContext(next, author: .zero),
            gasUsed: 0,
            config: genesis.config)
    }

    private func executeForNobody(_ executor: SocketExecutor) throws {
        _ = try PluginCall.run(until: { true }) { Result { try execute(executor) } }.get()
    }

    /// `[status, gas used, output, logs, changes]`
    private static func executed(status: UInt8, gas: UInt64) -> ByteBuffer {
        var writer = RLPWriter()
        writer.list { list in
            list.write(status)
            list.write(gas)
            list.write([1, 2])
            list.list { $0.write(Log(address: contract, topics: [slot])) }
            list.list { changes in
                changes.list { $0.write(DevAccounts.address(1)) }
                changes.list { change in
                    change.write(contract)
                    change.write(UInt64(1))
                    change.write(UInt256(5))
                    change.list { slots in
                        slots.list { pair in
                            pair.write(slot)
                            pair.write(UInt256(8))
                        }
                    }
                    change.write([0xfe])
                }
            }
        }
        return frame(0x81, writer.bytes)
    }

    @Test("the program reads accounts, slots, codes and hashes, and says what changes")
    func answers() async throws {
        let received = Mutex<[UInt8: [UInt8]]>([:])
        let program = try await ScriptedProgram { type, content in
            received.withLock { $0[type] = content }
            return switch type {
            case 0x01: [frame(0x91, DevAccounts.address(0).bytes)]
            case 0x11: [frame(0x92, Self.contract.bytes + Self.slot.bytes)]
            case 0x12: [frame(0x93, Self.contract.bytes)]
            case 0x13: [frame(0x94, [UInt8](repeating: 0, count: 8))]
            default: [Self.executed(status: 1, gas: 50_000)]
            }
        }
        let executor = SocketExecutor(path: program.path)
        let result = try execute(executor)
        let change = AccountChange(Self.contract, balance: 5, nonce: 1, code: [0xfe], slots: [Self.slot: 8])
        #expect(
            result
                == TransactionResult(
                    .returned([1, 2]), gasUsed: 50_000, logs: [Log(address: Self.contract, topics: [Self.slot])],
                    changes: [change], removed: [DevAccounts.address(1)]))
        let answers = received.withLock { $0 }
        var account = RLPReader(try #require(answers[0x11]))
        var fields = try account.readList()
        #expect(try fields.read(UInt64.self) == 0)
        #expect(try fields.read(UInt256.self) == genesis.alloc[0].account.balance)
        #expect(answers[0x12] == UInt256(9).bigEndian.bytes && answers[0x13] == [0xfe, 0xff])
        #expect(answers[0x14] == head.hash.bytes)
        try await program.stop()
    }

    @Test("a call that nobody waits for ends, and isn't refused the next time")
    func abandoned() async throws {
        let isSilent = Mutex(true)
        let program = try await ScriptedProgram { _, _ in
            isSilent.withLock { $0 } ? [] : [Self.executed(status: 1, gas: 50_000)]
        }
        let executor = SocketExecutor(path: program.path, patience: .seconds(3600))
        #expect(throws: ExecutionError.self) { try executeForNobody(executor) }
        isSilent.withLock { $0 = false }
        #expect(try execute(executor).gasUsed == 50_000)
        try await program.stop()
    }

    @Test("the system's calls are frames of their own, with the price of blob gas and the limit for code")
    func systemCalls() async throws {
        let received = Mutex<[UInt8: [UInt8]]>([:])
        let program = try await ScriptedProgram { type, content in
            received.withLock { $0[type] = content }
            return [Self.executed(status: 1, gas: 0)]
        }
        var config = genesis.config
        (config.shanghaiTime, config.cancunTime) = (0, 0)
        config.blobSchedule = ["cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)]
        config.contractSizeLimit = 70_000
        var header = head.header
        header.excessBlobGas = 10_000_000
        var state = try WorldState(after: head.hash, in: chain)
        let result = try SocketExecutor(path: program.path).callAsSystem(
            Self.contract, [5, 6], on: &state, in: BlockContext(header, author: .zero), config: config)
        #expect(result.ending == .returned([1, 2]) && result.changes.count == 1)
        var reader = RLPReader(try #require(received.withLock { $0[0x02] }))
        var fields = try reader.readList()
        #expect(try fields.read(Address.self) == Self.contract && Array(fields.readBytes()) == [5, 6])
        var block = try fields.readList()
        _ = try block.readBytes()
        #expect(try Array(block.readBytes()) == Array("cancun".utf8))
        for _ in 0..<7 { _ = try block.readBytes() }
        // e to the power of 10,000,000 / 3,338,477.
        #expect(try block.read(UInt256.self) == 19 && block.read(UInt64.self) == 70_000)
        #expect(block.isAtEnd && fields.isAtEnd)
        try await program.stop()

        // While the program is away, blocks go on by the node's own EVM, for which this code isn't valid.
        try state.setCode([0xfe], of: Self.contract)
        let own = try SocketExecutor(path: program.path).callAsSystem(
            Self.contract, [], on: &state, in: BlockContext(header, author: .zero), config: config)
        guard case .halted = own.ending else {
            Issue.record("\(own)")
            return
        }
    }

    @Test("a program that has ended is an error; once it is back, it is used again")
    func ends() async throws {
        let directory = TemporaryDirectory()
        let path = directory.path("plugin.sock")
        let executor = SocketExecutor(path: path)
        #expect(throws: ExecutionError.self) { try executor.probe() }
        let isClosing = Mutex(false)
        let script: ScriptedProgram.Script = { _, _ in
            isClosing.withLock { $0 } ? nil : [Self.executed(status: 0, gas: 30_000)]
        }
        let program = try await ScriptedProgram(path, script)
        #expect(try execute(executor).ending == .reverted([1, 2]))
        isClosing.withLock { $0 = true }
        #expect { try execute(executor) } throws: { error in
            if case .executorFailed(let why)? = error as? ExecutionError { why.contains("has exited") } else { false }
        }
        try await program.stop()
        isClosing.withLock { $0 = false }
        let next = try await ScriptedProgram(path, script)
        #expect(try execute(executor).gasUsed == 30_000)
        try await next.stop()
    }

    /// A program that works on the calls of a contract without an end, and otherwise is there.
    private static func looping(isPaused: @escaping @Sendable () -> Bool = { false }) async throws -> ScriptedProgram {
        try await ScriptedProgram { type, content in
            if isPaused() { return [] }
            if type == 0x11 { return [] }
            let isCall = content.firstRange(of: contract.bytes) != nil
            return isCall ? [frame(0x91, contract.bytes)] : [executed(status: 1, gas: 21_000)]
        }
    }

    @Test("in others' blocks a transaction may take too long twice, if the program does other things meanwhile")
    func hangs() async throws {
        let program = try await Self.looping()
        let executor = SocketExecutor(path: program.path, patience: .milliseconds(200))
        for _ in 0..<2 {
            #expect(throws: ExecutionError.executorFailed("the plugin at \(program.path) didn't respond in time")) {
                try execute(executor)
            }
        }
        #expect(throws: ExecutionError.refused("it timed out earlier")) { try execute(executor) }
        try await program.stop()
    }

    @Test("no transaction is blamed while the program stands still")
    func pause() async throws {
        let isPaused = Mutex(true)
        let program = try await Self.looping { isPaused.withLock { $0 } }
        let executor = SocketExecutor(path: program.path, patience: .milliseconds(100))
        func newBlock() throws -> any ContractExecutor {
            try #require(executor.forNewBlock(within: .seconds(1)) as? any ContractExecutor)
        }
        for _ in 0..<3 { #expect(throws: ExecutionError.self) { try execute(executor, to: DevAccounts.address(1)) } }
        let block = try newBlock()
        for _ in 0..<100 {
            #expect(throws: ExecutionError.executorFailed("the plugin at \(program.path) isn't responding")) {
                try execute(block, to: DevAccounts.address(1))
            }
        }
        isPaused.withLock { $0 = false }
        // The question of before stays unanswered here; a real program would answer it now.
        try await program.stop()
        let next = try await ScriptedProgram(program.path) { _, _ in [Self.executed(status: 1, gas: 21_000)] }
        #expect(try execute(executor, to: DevAccounts.address(1)).gasUsed == 21_000)
        try await next.stop()
    }

    @Test("in a new block a call without an end is set aside, with the next ones of its contract; others go on")
    func newBlocks() async throws {
        let program = try await Self.looping()
        let executor = SocketExecutor(path: program.path)
        func newBlock() throws -> any ContractExecutor {
            try #require(executor.forNewBlock(within: .seconds(60)) as? any ContractExecutor)
        }
        let block = try newBlock()
        #expect { try execute(block) } throws: { error in
            if case .executorFailed(let why)? = error as? ExecutionError {
                why.hasSuffix("is postponed")
            } else {
                false
            }
        }
        let waits = ExecutionError.refused("it or a similar transaction timed out earlier")
        for nonce in 0...2 as ClosedRange<UInt64> {
            #expect(throws: waits) { try execute(block, nonce: nonce) }
            #expect(throws: waits) { try execute(try newBlock(), nonce: nonce) }
        }
        #expect(try execute(block, to: DevAccounts.address(1)).gasUsed == 21_000)
        try await program.stop()
    }

    @Test(
        "what isn't an answer is an error",
        arguments: [
            frame(0x81, [0xc1]), frame(0x81, []), frame(0x82, Array("no".utf8)), frame(0x8f, Array("no".utf8)),
            frame(0x91, [1, 2]), frame(0x92, [UInt8](repeating: 0, count: 21)), frame(0x99, []), frame(0x40, []),
            ByteBuffer(bytes: [0, 0, 0, 0]), ByteBuffer(bytes: [0xff, 0, 0, 0, 1]),
        ])
    func lies(answer: ByteBuffer) async throws {
        let program = try await ScriptedProgram { _, _ in [answer] }
        #expect(throws: ExecutionError.self) { try execute(SocketExecutor(path: program.path)) }
        try await program.stop()
    }
}
