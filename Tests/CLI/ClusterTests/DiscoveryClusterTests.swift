import Foundation
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingPrimitives
import Testing

@testable import StarlingCluster

/// Nodes that speak discv5 only, each of which knows a node that is up and one that isn't.
@Suite("Clusters that find each other by discv5", .serialized, .timeLimit(.minutes(5)))
struct DiscoveryClusterTests {
    private static let isLong = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

    @Test(
        .enabled(if: FileManager.default.fileExists(atPath: "/proc/net/if_inet6"), "this machine has no IPv6"),
        arguments: [false, true])
    func aDeadBootnodeIsNoObstacle(isIPv6: Bool) async throws {
        var options = LocalClusterTests.options(Self.isLong ? 16 : 4, until: nil)
        options.untilPeered = Self.isLong ? 8 : 3
        options.isIPv6 = isIPv6
        options.nodeOptions = ["--discovery", "v5"]
        let port = try #require(try FreePorts.find(1).first)
        let dead = try PrivateKey(hex: String(repeating: "5a", count: 32)).publicKey
        options.bootnodes = ["enode://\(dead.hex)@\(isIPv6 ? "[::1]" : "127.0.0.1"):\(port)"]
        var cluster = try LocalCluster(options)
        try await cluster.run { false }
    }
}
