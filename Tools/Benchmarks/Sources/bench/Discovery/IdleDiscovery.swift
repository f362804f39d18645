import Foundation
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO

/// What discovery costs a node that has found everybody: its table is as full as in a network of some 30,000 nodes, which
/// all take part in discovery themselves. They are in a process of their own.
enum IdleDiscovery {
    static let command = "discovery-nodes"
    /// The number of buckets that are full: each has the nodes of half as large a part of the network as the one before.
    private static let buckets = 12
    private static let settling = Duration.seconds(20)
    private static let duration = Duration.seconds(30)

    static func figures() async throws -> [Figure] {
        var system = SystemRandomNumberGenerator()
        let (service, contact) = try await NodeDatagrams.start(.generate(using: &system))
        guard let record = contact.record else { throw BenchFailure.unexpected("a node without a record") }
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
        process.arguments = [command, "\(record)"]
        let input = Pipe()
        process.standardInput = input
        try process.run()
        let count = buckets * KademliaTable.bucketSize
        let limit = Clock.wall + 60e9
        func found() async throws -> Int {
            try await service.snapshot.sources.first { $0.kind == .discv5 }?.offered ?? 0
        }
        while try await found() < count * 9 / 10, Clock.wall < limit { try await Task.sleep(for: .milliseconds(200)) }
        try await Task.sleep(for: settling)
        let nodes = try await found()
        let (start, startWall) = (Clock.process, Clock.wall)
        try await Task.sleep(for: duration)
        let share = (Clock.process - start) / (Clock.wall - startWall)
        try input.fileHandleForWriting.close()
        process.waitUntilExit()
        await service.stop()
        guard nodes >= count * 9 / 10 else { throw BenchFailure.unexpected("\(nodes) of \(count) nodes were found") }
        return [
            Figure(
                DiscoveryFigures.group, "idle node that knows \(nodes) nodes by discv5: CPU", share * 100, "% of a core"
            )
        ]
    }

    // MARK: In the other process

    /// Runs nodes at the distances that fill the buckets of another node, until the standard input ends.
    static func main(_ arguments: [String]) async throws {
        guard let text = arguments.first, let record = try? NodeRecord(text: text), let contact = NodeContact(record)
        else { throw BenchFailure.unexpected("arguments of \(command)") }
        var random = NodeRandom(seed: 37)
        var missing = [Int](repeating: KademliaTable.bucketSize, count: buckets)
        var nodes: [DiscoveryNode] = []
        while nodes.count < buckets * KademliaTable.bucketSize {
            let key = PrivateKey.generate(using: &random)
            let bucket = 256 - record.id.logDistance(to: key.publicKey.nodeID)
            guard bucket < buckets, missing[bucket] > 0 else { continue }
            missing[bucket] -= 1
            nodes.append(
                try await DiscoveryNode.start(key, versions: .v5, host: "127.0.0.1", port: 0, bootnodes: [contact]))
        }
        _ = try FileHandle.standardInput.readToEnd()
        for node in nodes { await node.stop() }
    }
}
