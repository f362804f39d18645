import NIOCore
import StarlingNodeRecord
import StarlingPrimitives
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

    @Test(.needsQUIC, .hangLimit)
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

    @Test(.needsQUIC, .hangLimit)
    func connectionsAndRecentRecordsSurviveARotation() async throws {
        let secret = Hash32(sameByte: 7)
        var limits = QUICLimits()
        limits.certificatePeriod = .milliseconds(200)
        limits.certificateOverlap = .milliseconds(100)
        // The test begins in the first half of an epoch.
        let clock = ManualClock(at: 1_800_000_000_000_000_000)
        if CertificateSchedule(secret: secret, limits: limits).announcedEpochs(at: clock.now()).count == 2 {
            clock.advance(by: limits.certificateOverlap)
        }
        let server = try await TestNode(secret: secret, clock: clock) {
            $0.certificatePeriod = limits.certificatePeriod
            $0.certificateOverlap = limits.certificateOverlap
        }
        try await withNodes(TestNode(), server) { client, server in
            let (first, outdated) = (server.transport.certificateHashes[0], try server.contact())
            let (dialed, accepted) = try await client.connect(to: server)
            clock.advance(by: limits.certificateOverlap)
            try await eventually { (try? server.contact())?.record?.bytes(of: "qh")?.count == 64 }
            let recent = try server.contact()
            _ = try await client.connect(to: server, outdated)

            clock.advance(by: limits.certificateOverlap)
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
