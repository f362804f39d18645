import NIOCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingQUIC
import StarlingRuntime
import Synchronization
import Testing

@Suite(
    "Dials, addresses and lost peers",
    .needsQUIC, .hangLimit)
struct DialTests {
    @Test func recordsWithoutUsableEntriesAreDeclined() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let contacts = try [
                server.contact { $0.set("quic", rlp: nil) },
                server.contact { $0.set("quic", integer: 0) },
                server.contact { $0.set("quic", integer: 53) },
                server.contact { $0.set("quic", integer: 65_536) },
                server.contact { $0.set("qh", rlp: nil) },
                server.contact { $0.set("qh", bytes: [UInt8](repeating: 1, count: 33)) },
                // A socket on loopback can't reach other addresses; this one is reserved for documentation.
                server.contact(at: .v4(0xc000_0201)),
                // The client's socket is IPv4 only.
                server.contact(at: .v6(0, 1)),
            ]
            for contact in contacts { #expect(try await client.startDial(contact).get() == nil) }
        }
    }

    @Test func theCertificateMustHaveOneOfTheHashes() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let wrong = [UInt8](repeating: 1, count: 32)
            await #expect(throws: QUICError.wrongCertificate) {
                try await client.dial(server.contact { $0.set("qh", bytes: wrong) })
            }
            let right = server.transport.certificateHashes[0].withUnsafeBytes { Array($0) }
            _ = try await client.connect(to: server, server.contact { $0.set("qh", bytes: wrong + right) })
            #expect(server.statistics.handshakes == 1)
        }
    }

    @Test func anUnansweredDialTimesOut() async throws {
        try await withNodes(TestNode(dialTimeout: .milliseconds(100)), TestNode()) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            forwarder.state.withLock { $0.forwardsRequests = false }
            let dial = client.startDial(try server.contact(through: forwarder))
            await #expect(throws: QUICError.timedOut) { try await dial.get() }
        }
    }

    @Test func aPortInUseIsReported() async throws {
        let node = try await TestNode()
        await #expect(throws: BindError.portInUse(.udp, host: "127.0.0.1", port: node.transport.port)) {
            try await TestNode(port: node.transport.port)
        }
        await node.transport.stop()
    }

    /// The kernel would respond from 127.0.0.1, which the client ignores.
    @Test(arguments: [IPAddress.unspecified] + (System.hasIPv6 ? [.v6(0, 0)] : []))
    func aWildcardSocketRespondsFromTheDialedAddress(wildcard: IPAddress) async throws {
        try await withNodes(TestNode(on: wildcard), TestNode(on: wildcard)) { client, server in
            let (dialed, accepted) = try await client.connect(to: server, server.contact(at: .v4(0x7f00_0005)))
            try await dialed.exchange(100_000, with: accepted)
            #expect(accepted.stream.remote.ip == .loopback)
        }
    }

    @Test func aStreamSurvivesChangesOfTheDialersAddress() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            let (dialed, accepted) = try await client.connect(to: server, server.contact(through: forwarder))
            try await dialed.exchange(1000, with: accepted)
            for host in ["127.0.0.1", "127.0.0.2", "127.0.0.3"] {
                try await forwarder.rebind(to: host)
                try await dialed.exchange(100_000, with: accepted)
                try await eventually { accepted.channel.remoteAddress == forwarder.outerAddress }
            }
            #expect(server.statistics.migrations == 3)
            #expect(server.statistics.handshakes == 1)
        }
    }

    /// A machine that pauses for a whole idle timeout ends the connection too, so the test then tries a longer one.
    @Test func keepAlivesHoldASilentConnectionUntilThePeerIsGone() async throws {
        var wasHeld = false
        for seconds: Int64 in [1, 4, 16] where !wasHeld {
            let client = try await TestNode {
                $0.keepAlive = .milliseconds(50 * seconds)
                $0.idleTimeout = .seconds(seconds)
            }
            try await withNodes(client, TestNode()) { client, server in
                let forwarder = try await Forwarder(to: server.transport.port)
                defer { forwarder.close() }
                guard let dialed = try? await client.dial(server.contact(through: forwarder)) else { return }
                dialed.send(pattern(1))
                try await eventually { !dialed.channel.isActive || forwarder.state.withLock { $0.requests.count > 35 } }
                forwarder.state.withLock { ($0.forwardsRequests, $0.forwardsResponses) = (false, false) }
                guard let accepted = server.accepted.first, accepted.channel.isActive, dialed.channel.isActive else {
                    return
                }
                wasHeld = true
                try await eventually { !dialed.channel.isActive && !accepted.channel.isActive }
                #expect(dialed.error == .timedOut)
            }
        }
        #expect(wasHeld)
    }

    @Test func aPeerThatRestartsWithItsKeyResetsTheConnection() async throws {
        let key = Hash32(sameByte: 7)
        try await withNodes(TestNode(), TestNode(secret: key)) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            let (dialed, _) = try await client.connect(to: server, server.contact(through: forwarder))
            forwarder.state.withLock { ($0.forwardsRequests, $0.forwardsResponses) = (false, false) }
            await server.transport.stop()
            let restarted = try await TestNode(port: server.transport.port, secret: key)
            // CONNECTION_CLOSE may still wait in the forwarder's socket.
            try await forwarder.rebind(to: "127.0.0.1")
            forwarder.state.withLock { ($0.forwardsRequests, $0.forwardsResponses) = (true, true) }
            dialed.send(pattern(10))
            try await eventually { !dialed.channel.isActive }
            #expect(dialed.error == .reset)
            await restarted.transport.stop()
        }
    }
}

extension System {
    fileprivate static var hasIPv6: Bool {
        (try? enumerateDevices().contains { $0.address?.protocol == .inet6 }) ?? false
    }
}
