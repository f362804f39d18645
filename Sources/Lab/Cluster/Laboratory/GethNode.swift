import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingFiles
import StarlingGenesis
import StarlingJSONRPC
import StarlingLab
import StarlingPrimitives
import Synchronization

/// A go-ethereum process that runs as an external node of a cluster.
///
/// With proof of stake, it is a validator of the simulated beacon chain. With Clique, the cluster sends it each head
/// over the Engine API, and it downloads the blocks from its peers.
final class GethNode: Sendable {
    static let name = "geth"
    /// The recipient of go-ethereum's fees and withdrawals. No node of the cluster has this address.
    static let feeRecipient: Address = DevAccounts.signer(ClusterOptions.maxNodes)

    private struct State {
        var head: String?
        var reading: Survey.Reading?
        var latest: JSON?
        var hasAnswered = false
    }

    private let process: NodeProcess
    let httpPort: UInt16
    let engine: EngineClient
    private let state = Mutex(State())

    /// A shell script that runs `geth init` and then the node, and stops the node when the cluster's pipe closes.
    ///
    /// The node replaces the shell (`exec`), so the process's exit status is the node's.
    private static let script = """
        "$0" --datadir "$1" init "$1/genesis.json" || exit
        exec 3<&0
        (cat <&3; kill $$) >/dev/null 2>&1 &
        exec "$0" --datadir "$@"
        """

    static func check(_ record: ClusterRecord) throws(ClusterError) {
        if record.isProofOfStake { return }
        guard record.consensusName == Clique.title, Fork(name: record.forkName).map({ $0 <= .london }) == true else {
            throw .options(
                "--with geth: go-ethereum supports only Clique up to the london fork, and --consensus pos, but this cluster uses "
                    + "\(record.consensusName) with \(record.forkName)")
        }
    }

    init(_ executable: String, _ layout: ClusterLayout, peers: [String]) throws(ClusterError) {
        let folder = "\(layout.root)/\(Self.name)"
        let taken = Set(layout.nodes.flatMap { $0.peerPorts + [$0.httpPort] })
        var random = SystemRandomNumberGenerator()
        let ports = try PortPlan(nodes: 1, base: 0, rpcBase: 0, kept: nil, hasStandard: false, random: &random) {
            taken.contains($0) ? .inUse : FreePorts.probe($0)
        }
        httpPort = ports.rpc[0]
        let enginePort = ports.p2p[0]
        let secret = EngineSecret.random()
        // go-ethereum requires a terminal total difficulty. This one is never reached, and changes neither the genesis
        // hash nor the fork ID.
        var genesis = layout.network.genesis
        if !layout.record.isProofOfStake { genesis.config.terminalTotalDifficulty = UInt256(UInt64(Int64.max)) }
        let settings = """
            [Node.P2P]
            ListenAddr = ""
            NoDiscovery = true
            BootstrapNodes = []
            BootstrapNodesV5 = []
            StaticNodes = \(peers)

            """
        do throws(FileError) {
            try Folder.makePrivate(folder)
            let network = NetworkDefinition(name: layout.network.name, genesis: genesis)
            try AtomicFile.write(network.genesisJSON.utf8, to: folder + "/genesis.json")
            try AtomicFile.write(settings.utf8, to: folder + "/config.toml")
            try AtomicFile.write(secret.hex.utf8, to: folder + "/jwtsecret", mode: 0o600)
        } catch {
            throw .folder("\(error)")
        }
        let arguments = [
            "-c", Self.script, executable, folder, "--config", folder + "/config.toml",
            "--networkid", "\(layout.network.networkID)", "--syncmode", "full", "--nat", "none", "--nodiscover",
            "--ipcdisable", "--cache", "128", "--http", "--http.port", "\(httpPort)", "--http.api",
            "eth,net,web3,txpool,debug", "--miner.gaslimit", "\(genesis.gasLimit)", "--miner.gasprice", "1",
            "--authrpc.port", "\(enginePort)", "--authrpc.jwtsecret", folder + "/jwtsecret",
        ]
        process = try NodeProcess(executable: "/bin/sh", arguments: arguments, log: folder + ".log")
        let clients = [httpPort, enginePort].compactMap {
            URL(string: "http://127.0.0.1:\($0)").map { RPCClient(url: $0) }
        }
        engine = EngineClient(client: clients[1], secret: secret, config: genesis.config)
        Task { await watch(clients[0]) }
        if !layout.record.isProofOfStake { Task { await keepInStep(clients[0]) } }
    }

    /// - Parameter head: the hash of the highest head among the nodes that go-ethereum can reach.
    func follow(_ head: String?) { state.withLock { $0.head = head } }

    private func watch(_ client: RPCClient) async {
        while process.termination == nil {
            let result = await client.reading(withFinal: false)
            let (reading, latest) = (result?.0, result?.head)
            state.withLock {
                ($0.reading, $0.latest, $0.hasAnswered) = (reading, latest, $0.hasAnswered || reading != nil)
            }
            try? await Task.sleep(for: .milliseconds(500))
        }
    }

    /// Sends go-ethereum one fork choice update at a time, and allows about 5 s for each download.
    ///
    /// A call blocks while go-ethereum waits for a peer that is cut off, and a burst of heads after that can stall its
    /// downloader.
    private func keepInStep(_ client: RPCClient) async {
        let none = JSON.string("0x" + String(repeating: "0", count: 64))
        while process.termination == nil {
            try? await Task.sleep(for: .milliseconds(200))
            guard let head = state.withLock({ $0.reading?.peers ?? 0 > 0 ? $0.head : nil }) else { continue }
            let choice: JSON = ["headBlockHash": .string(head), "safeBlockHash": none, "finalizedBlockHash": none]
            _ = try? await engine.client.call(
                "engine_forkchoiceUpdatedV1", json: [choice, .null],
                headers: ["Authorization": engine.secret.authorization(at: Int(Date().timeIntervalSince1970))],
                timeout: .seconds(120))
            for _ in 0..<50 {
                guard (try? await client.call("eth_getBlockByHash", [head], flag: false).json) == JSON.null else {
                    break
                }
                try? await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    var pid: Int32? { process.termination == nil ? process.pid : nil }

    var row: StatusTable.Row {
        let (reading, latest, hasAnswered) = state.withLock { ($0.reading, $0.latest, $0.hasAnswered) }
        var row = StatusTable.Row(name: Self.name, level: .up, state: .up, port: httpPort)
        if let termination = process.termination {
            (row.level, row.state, row.note) = (.dead, .dead, "\(termination): \(process.lastLine)")
        } else if let reading, let height = quantity(latest?["number"]?.string), let hash = latest?["hash"]?.string {
            (row.height, row.hash, row.peers, row.pending) = (height, hash, reading.peers, reading.pool)
        } else {
            (row.level, row.state) = hasAnswered ? (.silent, .noAnswer) : (.starting, .starting)
        }
        return row
    }

    /// Its node ID in hexadecimal; nil until it has created its key.
    func nodeID(in layout: ClusterLayout) -> String? {
        let path = "\(layout.root)/\(Self.name)/geth/nodekey"
        return (try? PrivateKey(hex: String(contentsOfFile: path, encoding: .utf8)))?.publicKey.nodeID.hex
    }

    /// Stops the process, kills it if it is still running after `seconds`, and waits for its exit.
    func stop(within seconds: Double) async {
        process.terminate()
        let limit = Date().addingTimeInterval(seconds)
        while process.termination == nil {
            if Date() > limit { process.kill() }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }
}
