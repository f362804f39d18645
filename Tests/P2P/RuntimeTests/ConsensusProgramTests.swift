import NIOCore
import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingEthRuntime
import StarlingExecution
import StarlingKeyValue
import StarlingPlugins
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage
import StarlingTestIO
import Synchronization
import Testing

/// A node whose blocks another program decides on. Examples/consensus-program runs a cluster.
@Suite("Blocks decided by another program", .timeLimit(.minutes(1)))
struct ConsensusProgramTests {
    private func service() throws -> NodeService {
        var genesis = Genesis.devnet()
        External.configure(&genesis, producers: [DevAccounts.signer(0)], period: 1)
        let (configuration, _) = try TestNode.configuration(0)
        let consensus = try #require(External(genesis: genesis, key: DevAccounts.signerKey(0)))
        let chain = EthConfiguration(
            genesis: genesis, networkID: 1, consensus: consensus, executor: TransferExecutor())
        return NodeService(configuration: configuration, store: MemoryStore(), hosts: [chain])
    }

    /// Reads a head frame: hash, parent, number, timestamp.
    private static func build(after head: [UInt8]) -> ByteBuffer {
        let timestamp = head[72..<80].reduce(0) { $0 << 8 | UInt64($1) } + 1
        return frame(0x81, Array(head[..<32]) + withUnsafeBytes(of: timestamp.bigEndian) { Array($0) })
    }

    @Test("it builds, judges, commits and declares blocks, and hears of each head")
    func decides() async throws {
        let answers = Mutex<[UInt8: [UInt8]]>([:])
        let program = try await ScriptedProgram { type, content in
            switch type {
            case 0x02: [Self.build(after: content)]
            case 0x03: [frame(0x82, content), frame(0x83, content)]
            case 0x04:
                answers.withLock { answers in
                    let isFirst = answers[content[0]] == nil
                    answers[content[0]] = Array(content.dropFirst(33))
                    return content[0] == 0x83 && isFirst ? [frame(0x86, Array(content[1..<33]))] : []
                }
            default: []
            }
        }
        let service = try service()
        try await service.start()
        let heads = service.events(of: EthNode.self)
        let deciding = try #require(try await ConsensusProgram(path: program.path, deciding: service))
        let task = Task { await deciding.run { _ in } }
        for await event in heads { if case .newHead(let head, _) = event, head.number == 5 { break } }
        #expect(answers.withLock { $0 } == [0x82: [], 0x83: [], 0x86: []], "no request had an error")
        #expect(try await service.chain { $0.chainStore }.newest(.finalized)?.number == 1)
        task.cancel()
        await task.value
        await service.stop()
        try await program.stop()
    }

    @Test("a program that sends nonsense is told so")
    func refused() async throws {
        let (words, continuation) = AsyncStream.makeStream(of: String.self)
        let program = try await ScriptedProgram { type, content in
            if type == 0x0f { continuation.yield(String(decoding: content, as: UTF8.self)) }
            return type == 0x01 ? [frame(0x84, [1])] : []
        }
        let service = try service()
        try await service.start()
        let deciding = try #require(try await ConsensusProgram(path: program.path, deciding: service))
        let task = Task { await deciding.run { _ in } }
        for await text in words {
            #expect(text == "a frame of type 132 has the wrong length")
            break
        }
        task.cancel()
        await task.value
        await service.stop()
        try await program.stop()
    }

    @Test("the node reconnects, and reports why each connection ended")
    func reconnects() async throws {
        let directory = TemporaryDirectory()
        let path = directory.path("plugin.sock")
        let service = try service()
        try await service.start()
        let deciding = try #require(try await ConsensusProgram(path: path, deciding: service))
        let (reports, report) = AsyncStream.makeStream(of: String.self)
        let task = Task { await deciding.run { report.yield($0) } }
        var texts = reports.makeAsyncIterator()
        let suffix = "; this node produces no blocks without it"
        #expect(await texts.next() == "no plugin is listening at \(path)" + suffix)
        let heads = Atomic(0)
        let plugin = try await ScriptedProgram(path) { type, _ in
            guard type == 0x02 else { return [] }
            return heads.add(1, ordering: .relaxed).oldValue == 0 ? [ByteBuffer(bytes: [0, 0, 0, 0])] : nil
        }
        for reason in ["was disconnected: a frame of length 0", "has exited"] {
            #expect(await texts.next() == "the consensus plugin at \(path) is connected")
            #expect(await texts.next() == "the plugin at \(path) \(reason)" + suffix)
        }
        task.cancel()
        await task.value
        await service.stop()
        try await plugin.stop()
    }

    @Test func otherConsensus() async throws {
        let service = try TestNode.service(0)
        try await service.start()
        #expect(try await ConsensusProgram(path: "/tmp/none", deciding: service) == nil)
        await service.stop()
    }
}
