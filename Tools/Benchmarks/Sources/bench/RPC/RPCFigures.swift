import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRPC
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRocksStore
import StarlingRuntime
import StarlingStorage

/// What one client waits for an answer, beside others with long calls: the time on the clock, from the request to the response.
///
/// The bound is the same node in quiet.
enum RPCFigures {
    private static let blockCount: UInt64 = 100_000
    private static let rounds = 5
    private static let callsPerRound = 200

    static func all() async throws -> [Figure] {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("starling-bench-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let store = try RocksStore.open(path: folder, columns: NodeCore.columns + EthConfiguration.columns)
        defer { store.close() }
        let service = try node(store)
        try await service.start()
        let server = RPCServer(access: try await RunningNode(service), port: 0)
        let port = UInt16(try await server.start())
        var figures = [Figure("rpc", "eth_blockNumber from 8 clients", try await rate(port), "requests/s")]
        let search = #""eth_getLogs","params":[{"fromBlock":"0x1","toBlock":"latest"}]"#
        let call = #""eth_call","params":[{"to":"\#(DevAccounts.address(1))"}]"#
        for (name, method, hangsUp) in [
            ("8 searches for logs in 100,000 empty blocks", search, false),
            ("8 clients that hang up during such searches", search, true),
            ("8 calls of a contract that takes a second", call, false),
        ] {
            let load = RPCLoad(port: port, clients: 8, method: method, hangsUp: hangsUp)
            let (quiet, busy) = try await measure(load, port)
            figures.append(
                Figure("rpc", "eth_blockNumber beside " + name, busy, besides: "in quiet", quiet, unit: "us"))
        }
        await server.stop()
        await service.stop()
        return figures
    }

    /// Runs `body` on a thread that may wait: the server in this process needs those of the tasks.
    private static func onThread<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value
    {
        try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread { continuation.resume(with: Result { try body() }) }
        }
    }

    private static func measure(_ load: RPCLoad, _ port: UInt16) async throws -> (quiet: Timing, busy: Timing) {
        try await onThread {
            var (quiet, busy) = (Timing(), Timing())
            for _ in 0..<rounds {
                quiet.samples.append(try latency(port))
                load.start()
                defer { load.stop() }
                busy.samples.append(try latency(port))
            }
            return (quiet, busy)
        }
    }

    /// How many calls a second are answered, each of which follows the answer before it on its connection.
    private static func rate(_ port: UInt16) async throws -> Double {
        let load = RPCLoad(port: port, clients: 8, method: #""eth_blockNumber""#)
        return try await onThread {
            let rates = (0..<rounds).map { _ in
                let start = Clock.wall
                load.start()
                Thread.sleep(forTimeInterval: 1)
                let count = load.stop()
                return Double(count) * 1e9 / (Clock.wall - start)
            }
            return Timing.median(rates)
        }
    }

    /// The median of some calls on one connection, in nanoseconds.
    private static func latency(_ port: UInt16) throws -> Double {
        var client = try RPCConnection(port: port)
        defer { client.socket.close() }
        var samples: [Double] = []
        for _ in 0..<callsPerRound {
            let start = Clock.wall
            try client.call(#""eth_blockNumber""#)
            samples.append(Clock.wall - start)
        }
        return Timing.median(samples)
    }

    /// A node without peers whose chain has many empty blocks.
    private static func node(_ store: RocksStore) throws -> NodeService {
        let genesis = Genesis.devnet(period: 0)
        let chain = ChainStore(store)
        let first = try GenesisState.commit(genesis, into: chain)
        var (parent, batch) = (first.hash, WriteBatch())
        for number in 1...blockCount {
            var header = first.header
            (header.number, header.parentHash, header.timestamp) = (number, parent, number)
            let block = Block(header: header, body: BlockBody())
            parent = block.hash
            batch.put(block: block, receipts: [], totalDifficulty: UInt256(number))
            batch.putCanonical(block)
        }
        batch.putHead(parent)
        batch.deleteState()
        batch.finishState(after: BlockID(number: blockCount, hash: parent), root: first.header.stateRoot)
        try store.write(batch, durable: false)

        guard let consensus = Clique(genesis.config) else { throw BenchFailure.unexpected("no Clique") }
        let configured = ChainNodeConfiguration(
            key: DevAccounts.nodeKey(0), clientID: "bench", genesis: genesis, networkID: genesis.config.chainID,
            consensus: consensus, executor: SecondPerCall(), advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        var node = configured.node
        node.discoveryEnabled = false
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        return NodeService(configuration: configuration, store: store, hosts: [configured.chain])
    }
}

/// Waits as if another program worked.
private struct SecondPerCall: ContractExecutor {
    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        Thread.sleep(forTimeInterval: 1)
        return TransactionResult(.returned([]), gasUsed: 21_000)
    }
}
