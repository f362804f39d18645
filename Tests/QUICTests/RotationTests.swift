import NIOCore
import NodeRecord
import Primitives
import StarlingQUIC
import Testing

@Suite("Certificate rotation")
struct RotationTests {
    @Test func theNextEpochIsAnnouncedOnlyDuringTheOverlap() {
        var limits = QUICLimits()
        (limits.certificatePeriod, limits.certificateOverlap) = (.nanoseconds(900), .nanoseconds(100))
        var rotations: Set<Int> = []
        for number in UInt8(1)...5 {
            let schedule = CertificateSchedule(secret: Hash32(sameByte: number), limits: limits)
            let announced = (0...1_800).map { schedule.announcedEpochs(at: $0) }
            #expect(announced.dropLast().count { $0.count == 2 } == 200 && announced.allSatisfy { $0.count <= 2 })
            // The served certificate was announced at least one overlap ago.
            #expect(zip(announced, announced.dropFirst(100)).allSatisfy { $0.contains($1.lowerBound) })
            #expect(announced[1_800].lowerBound == announced[0].lowerBound + 2)
            rotations.insert(announced.count { $0.lowerBound == announced[0].lowerBound })
        }
        #expect(rotations.count == 5, "nodes rotate at different times")
    }

    @Test(.enabled(if: QUICTransport.unavailability == nil, "the QUIC libraries are missing"))
    func aRecordFromBeforeARestartStaysValid() async throws {
        try await withNodes(TestNode(), TestNode(secret: Hash32(sameByte: 7))) { client, server in
            let earlier = try server.contact()
            await server.transport.stop()
            let restarted = try await TestNode(port: server.transport.port, secret: Hash32(sameByte: 7))
            _ = try await client.connect(to: restarted, earlier)
            await restarted.transport.stop()
            let other = try await TestNode(port: server.transport.port, secret: Hash32(sameByte: 8))
            await #expect(throws: QUICError.wrongCertificate) { try await client.dial(earlier) }
            await other.transport.stop()
        }
    }

    @Test(.enabled(if: QUICTransport.unavailability == nil, "the QUIC libraries are missing"))
    func connectionsAndRecentRecordsSurviveARotation() async throws {
        let server = try await TestNode { ($0.certificatePeriod, $0.certificateOverlap) = (.seconds(2), .seconds(1)) }
        try await withNodes(TestNode(), server) { client, server in
            // The test begins with an epoch.
            try await eventually { server.transport.certificateHashes.count == 2 }
            try await eventually { server.transport.certificateHashes.count == 1 }
            let (first, outdated) = (server.transport.certificateHashes[0], try server.contact())
            let (dialed, accepted) = try await client.connect(to: server)
            try await eventually { (try? server.contact())?.record?.bytes(of: "qh")?.count == 64 }
            let recent = try server.contact()
            _ = try await client.connect(to: server, outdated)

            try await eventually { server.transport.certificateHashes[0] != first }
            _ = try await client.connect(to: server, recent)
            await #expect(throws: QUICError.wrongCertificate) { try await client.dial(outdated) }
            try await dialed.exchange(100_000, with: accepted)
        }
    }
}

extension Hash32 {
    init(sameByte byte: UInt8) { self.init { for index in $0.indices { $0[index] = byte } } }
}
