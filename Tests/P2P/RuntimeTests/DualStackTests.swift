import Foundation
import StarlingDevP2P
import StarlingDiscovery
import StarlingFiles
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

/// One node has only IPv6, the other one has both families in its record, and one socket of each kind for both.
@Suite(
    "IPv4 and IPv6", .timeLimit(.minutes(1)),
    .enabled(if: FileManager.default.fileExists(atPath: "/proc/net/if_inet6"), "this machine has no IPv6"))
struct DualStackTests {
    private static let loopback = IPAddress.v6(0, 1)

    private func service(
        _ index: Int, isNarrow: Bool, _ version: DiscoveryVersion, bootnode: NodeRecord? = nil
    ) throws -> NodeService {
        try TestNode.service(index) { configuration in
            configuration.bindHost = isNarrow ? "::1" : "::"
            configuration.node.advertisedIP = isNarrow ? Self.loopback : .loopback
            configuration.node.addresses.ipv6 = isNarrow ? nil : Self.loopback
            configuration.node.discoveryEnabled = true
            configuration.node.discovery = DiscoveryVersions(version)
            configuration.node.bootnodes = bootnode.flatMap { NodeContact($0) }.map { [.contact($0)] } ?? []
        }
    }

    @Test(arguments: [true, false], DiscoveryVersion.allCases)
    func findEachOther(_ beginsNarrow: Bool, _ version: DiscoveryVersion) async throws {
        let first = try service(0, isNarrow: beginsNarrow, version)
        try await first.start()
        let record = try await first.snapshot.status.record
        #expect((record.ip == nil) == beginsNarrow && record.ip6 == Self.loopback)
        let second = try service(1, isNarrow: !beginsNarrow, version, bootnode: record)
        let events = second.events()
        try await second.start()
        #expect(try await events.peerConnected().endpoint.ip == Self.loopback)
        await first.stop()
        await second.stop()
    }
}
