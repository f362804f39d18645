import Foundation
import StarlingBencode
import StarlingSimulator
import Testing

@testable import StarlingDHT

@Suite("Values under churn")
struct ChurnTests {
    static let isLong = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil
    /// Nodes, values and hours.
    static let size = isLong ? (1000, 1000, 24) : (40, 30, 8)

    /// Replaces 30 % of the nodes each hour, without notice, on links that lose 1 % of the datagrams.
    private func foundShare(replicates: Bool) throws -> Double {
        let (nodes, values, hours) = Self.size
        let network = DHTNetwork(seed: 50, loss: 0.01)
        func join() throws {
            let bootstrap = network.running.isEmpty ? [] : (0..<3).map { _ in network.anyNode().index }
            try network.add(via: bootstrap, replicates: replicates)
        }
        for _ in 0..<nodes {
            try join()
            network.simulation.run(for: .milliseconds(200))
        }
        network.simulation.run(for: .seconds(120))
        let items = try (0..<values).map { number in
            let text = "value \(number) " + String(repeating: "x", count: 100)
            return number % 4 == 0 ? try signed(text, 1, salt: "\(number)") : DHTItem(Bencode(text))
        }
        let publisher = network.anyNode()
        for item in items { try network.perform(.put(item), at: publisher) }
        network.remove(publisher)
        try join()

        func sentBytes() -> UInt64 { network.simulation.nodes.reduce(0) { $0 + $1.traffic.bytesSent } }
        let (before, perHour) = (sentBytes(), nodes * 3 / 10)
        for _ in 0..<hours * perHour {
            network.remove(network.anyNode())
            try join()
            network.simulation.run(for: .seconds(3600) / perHour)
        }
        let rate = Double(sentBytes() - before) / Double(nodes * hours * 3600)
        let copies = network.running.reduce(0) { $0 + $1.dht.server.items.count }
        let found = try items.count { item in
            let get = item.signed.map { DHTCommand.Action.getSigned(publicKey: $0.publicKey, salt: $0.salt) }
            return try network.perform(get ?? .get(item.key), at: network.anyNode()) == .item(item)
        }
        print("replicates \(replicates): \(found) of \(values) found, \(copies) copies, \(rate) bytes/s sent per node")
        #expect(rate < 60)
        #expect(copies < 12 * values)
        return Double(found) / Double(values)
    }

    @Test func valuesOutliveTheirPublisherAndFirstHolders() throws {
        #expect(try foundShare(replicates: true) >= 0.999)
    }

    @Test func withoutReplicationMostAreLost() throws {
        #expect(try foundShare(replicates: false) < 0.6)
    }
}
