import NIOCore
import NodeRecord
import Primitives
import StarlingQUIC
import Testing

@Suite("Certificate rotation")
struct RotationTests {
    @Test func theNextCertificateIsAnnouncedBeforeItIsServed() {
        var created = 0
        var rotation = CertificateRotation(first: 0, now: 0, period: .nanoseconds(90), overlap: .nanoseconds(10))
        let rounds: [(now: Int64, announced: [Int], reason: String)] = [
            (89, [0], "too early"),
            (95, [0, 1], "the period has passed"),
            (104, [0, 1], "the overlap counts from the announcement"),
            (105, [1], "the overlap has passed"),
            (185, [1, 2], "the period counts from the creation"),
            (500, [3], "after a long sleep both have expired"),
            (495, [3], "the clock was corrected"),
            (400, [4], "the clock was set to before the validity"),
        ]
        for round in rounds {
            let before = rotation.announced
            let hasChanged = rotation.advance(now: round.now) {
                created += 1
                return created
            }
            #expect(rotation.announced == round.announced && rotation.current == round.announced[0], "\(round.reason)")
            #expect(hasChanged == (before != round.announced), "\(round.reason)")
        }
    }

    @Test(.enabled(if: QUICTransport.unavailability == nil))
    func connectionsAndRecentRecordsSurviveARotation() async throws {
        let server = try await TestNode { ($0.certificatePeriod, $0.certificateOverlap) = (.seconds(2), .seconds(1)) }
        try await withNodes(TestNode(), server) { client, server in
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
