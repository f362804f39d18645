import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingFaults
import StarlingFiles
import StarlingGenesis
import StarlingJSONRPC
import StarlingLab
import StarlingPrimitives

/// Connects a cluster's nodes to the simulated beacon chain.
///
/// It assigns the Engine API ports, writes the JWT secret, and reports which nodes are online.
struct ClusterBeacon {
    /// The options of `starling node` that would prevent the beacon chain from driving the node.
    private static let conflictingOptions: Set<String> = [
        "--engine-port", "--authrpc.port", "--engine-addr", "--authrpc.addr", "--jwt-secret", "--authrpc.jwtsecret",
        "--no-engine", "--checkpoint", "--unsafe-follow",
    ]

    let driver: BeaconDriver
    private let secret: EngineSecret = .random()
    private let secretPath: String
    /// The Engine API clients, by node name.
    private var clients: [String: EngineClient] = [:]

    /// Refuses the options of a proof-of-stake cluster that would keep it from producing blocks.
    static func check(_ record: ClusterRecord, nodeOptions: [String]) throws(ClusterError) {
        guard record.isProofOfStake else { return }
        guard record.blockTime > 0 else {
            throw .options("--block-time is the slot time with --consensus pos; use 1 or more")
        }
        guard let name = nodeOptions.map({ String($0.prefix { $0 != "=" }) }).first(where: conflictingOptions.contains)
        else { return }
        throw .options(
            "\(name) can't be used with --consensus pos, because the cluster is each node's consensus client; "
                + "attach your own client to '\(ProgramName.invoked) node' instead")
    }

    /// - Parameter nodeOptions: their `--miner.gaslimit` is the target that a consensus client must send from Amsterdam on.
    init(_ layout: ClusterLayout, nodeOptions: [String]) {
        let words = nodeOptions.flatMap { $0.split(separator: "=", maxSplits: 1) }
        let gasLimit = zip(words, words.dropFirst()).filter { $0.0 == "--miner.gaslimit" }.last.flatMap { UInt64($0.1) }
        let schedule = SlotSchedule(
            layout.network.genesis, seconds: layout.record.blockTime, seed: layout.record.seed ?? 1, gasLimit: gasLimit)
        driver = BeaconDriver(
            schedule, clockOffset: layout.record.clockOffset ?? 0, logPath: layout.root + "/beacon.log")
        secretPath = layout.root + "/jwtsecret"
    }

    /// The options that open a node's Engine API. Call `update` first.
    func arguments(of name: String) -> [String] {
        clients[name]?.client.url.port.map { ["--engine-port", "\($0)", "--jwt-secret", secretPath] } ?? []
    }

    /// Assigns ports to new nodes, and passes the state of the cluster to the beacon chain.
    ///
    /// - Returns: messages for the user.
    mutating func update(_ layout: ClusterLayout, _ members: [ClusterMember], geth: GethNode?, faults: [Disruption])
        async throws(ClusterError) -> [String]
    {
        if clients.isEmpty {
            do throws(FileError) { try AtomicFile.write(secret.hex.utf8, to: secretPath, mode: 0o600) } catch {
                throw .folder("\(error)")
            }
            clients[GethNode.name] = geth?.engine
        }
        var nodes: [BeaconNetwork.Node] = []
        for (index, (node, member)) in zip(layout.nodes, members).enumerated() {
            if clients[node.name] == nil { clients[node.name] = try newClient(layout, avoiding: geth?.httpPort) }
            nodes.append(
                BeaconNetwork.Node(
                    name: node.name, index: index, validator: node.signerKey?.publicKey.address,
                    incarnation: Int(member.pid ?? 0),
                    isOnline: member.counts && !member.isSuspended))
        }
        if let geth {
            nodes.append(
                BeaconNetwork.Node(
                    name: GethNode.name, index: nodes.count, validator: GethNode.feeRecipient, incarnation: 0,
                    isOnline: geth.pid != nil))
        }
        return await driver.update(
            BeaconNetwork(nodes, faults: faults), clients: clients, clockOffset: layout.record.clockOffset ?? 0)
    }

    private func newClient(_ layout: ClusterLayout, avoiding other: UInt16?) throws(ClusterError) -> EngineClient {
        let taken = Set(
            layout.usedPorts.map(Int.init) + clients.values.compactMap(\.client.url.port) + [Int(other ?? 0)])
        let candidates = FreePorts.range.lazy.map { _ in Int.random(in: FreePorts.range) }
        guard let port = candidates.first(where: { !taken.contains($0) && FreePorts.probe(UInt16($0)) == nil }),
            let url = URL(string: "http://127.0.0.1:\(port)")
        else { throw .ports("no port is free for the Engine API") }
        return EngineClient(client: RPCClient(url: url), secret: secret, config: layout.network.genesis.config)
    }
}
