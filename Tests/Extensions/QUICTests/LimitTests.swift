import NIOCore
import StarlingPrimitives
import StarlingQUIC
import Synchronization
import Testing

@Suite(
    "Floods, garbage and limits", .needsQUIC, .hangLimit)
struct LimitTests {
    @Test func aHandshakeFloodGetsRetryAndOthersStillConnect() async throws {
        let server = try await TestNode { $0.unvalidated.total = 8 }
        try await withNodes(TestNode(), server) { client, server in
            // Like a sender of forged addresses, the flood never sees a response.
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            forwarder.state.withLock { $0.forwardsResponses = false }
            let contact = try server.contact(through: forwarder)
            for _ in 0..<40 { _ = client.startDial(contact) }
            try await eventually { server.statistics.retriesSent >= 32 }
            #expect(server.statistics.openConnections == 8)

            let (dialed, accepted) = try await client.connect(to: server)
            try await dialed.exchange(1000, with: accepted)
        }
    }

    @Test func anUnfinishedHandshakeTimesOut() async throws {
        try await withNodes(TestNode(), TestNode { $0.handshakeTimeout = .milliseconds(100) }) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            forwarder.state.withLock { $0.forwardsResponses = false }
            _ = client.startDial(try server.contact(through: forwarder))
            try await eventually { forwarder.state.withLock { !$0.responses.isEmpty } }
            forwarder.state.withLock { $0.forwardsRequests = false }
            try await eventually { server.statistics.openConnections == 0 }
        }
    }

    @Test func aConnectionWithoutAStreamTimesOut() async throws {
        try await withNodes(TestNode(), TestNode { $0.streamTimeout = .milliseconds(100) }) { client, server in
            let dialed = try await client.dial(server.contact())
            try await eventually { !dialed.channel.isActive }
            #expect(server.accepted.isEmpty && server.statistics.handshakes == 1)
        }
    }

    @Test(arguments: [false, true])
    func aDialBeyondALimitFailsUntilASlotIsFree(isPerAddress: Bool) async throws {
        let server = try await TestNode { limits in
            if isPerAddress {
                (limits.nodes.perAddress, limits.exemptsLAN) = (2, false)
            } else {
                limits.nodes.total = 2
            }
        }
        try await withNodes(TestNode(), server) { client, server in
            let (first, _) = try await client.connect(to: server)
            _ = try await client.connect(to: server)
            await #expect(throws: QUICError.closedByPeer) { try await client.dial(server.contact()) }
            #expect(server.statistics.refusedConnections == 1)
            try await first.channel.close()
            try await eventually { server.statistics.openConnections == 1 }
            _ = try await client.connect(to: server)
        }
    }

    @Test func exceedingTheLibrarysHeapEndsOnlyThatConnection() async throws {
        try await withNodes(TestNode { $0.nodeBuffers.libraryHeap = 1 }, TestNode()) { client, server in
            let dialed = try await client.dial(server.contact())
            dialed.send(pattern(4 << 20))
            try await eventually { dialed.error == .failed }
            _ = try await client.dial(server.contact())
        }
    }

    @Test func garbageLeavesAConnectionIntactAndIsNotAmplified() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let (path, stranger) = try await (
                Forwarder(to: server.transport.port), Forwarder(to: server.transport.port)
            )
            defer { [path, stranger].forEach { $0.close() } }
            let (dialed, accepted) = try await client.connect(to: server, server.contact(through: path))
            var garbage: [[UInt8]] = []
            for length in [0, 1, 5, 20, 21, 22, 43, 1199, 1200, 1500, 9000] {
                // A short header, an Initial of version 1, one with a Retry token, another version, Version Negotiation.
                let initial: [UInt8] = [0xc0, 0, 0, 0, 1, 8, 1, 2, 3, 4, 5, 6, 7, 8, 0]
                let starts = [
                    [0x40], initial + [0, 0x44, 0], initial + [60, 0xb6], [0xc0, 9, 9, 9, 9], [0x80, 0, 0, 0, 0],
                ]
                garbage += starts.map {
                    Array(($0 + pattern(length + 9).readableBytesView.dropFirst(9)).prefix(length))
                }
            }
            for packet in path.state.withLock({ $0.requests }).map({ Array($0.readableBytesView) }) {
                for index in stride(from: 0, to: min(packet.count, 60), by: 3) {
                    garbage += [Array(packet[..<index]), packet[..<index] + [~packet[index]] + packet[(index + 1)...]]
                }
            }
            for (index, bytes) in garbage.enumerated() {
                try await stranger.inject(ByteBuffer(bytes: bytes))
                // The server's socket buffer must not overflow.
                if index % 32 == 0 { try await dialed.exchange(1, with: accepted) }
            }
            try await dialed.exchange(100_000, with: accepted)
            #expect(server.statistics.droppedDatagrams >= 50)
            #expect(server.statistics.openConnections == 1 && server.statistics.migrations == 0)
            let responses = stranger.state.withLock { $0.responses }
            // The longest is Version Negotiation, which only a datagram of 1200 bytes gets.
            #expect(!responses.isEmpty && responses.allSatisfy { $0.readableBytes < 600 })
        }
    }
}

@Suite("Connection slots")
struct SlotTests {
    let now = NIODeadline.uptimeNanoseconds(1_000_000_000_000)

    /// Takes slots until none is left, and returns their number.
    func fill(_ pool: ConnectionSlots.Pool, _ slots: inout ConnectionSlots, _ ip: (UInt32) -> IPAddress) -> UInt32 {
        var count: UInt32 = 0
        while count < 10_000, slots.take(pool, for: ip(count), now: now) { count += 1 }
        return count
    }

    @Test func browsersLeaveTheCapacityForNodes() {
        var slots = ConnectionSlots(QUICLimits())
        #expect(fill(.openingBrowsers, &slots) { .v4(0x0800_0000 + $0) } == 512)
        #expect(fill(.browsers, &slots) { .v4(0x0800_0000 + $0) } == 512)
        #expect(fill(.openingNodes, &slots) { .v4(0x0800_0000 + $0) } == 128)
        #expect(fill(.nodes, &slots) { .v4(0x0800_0000 + $0) } == 1024)
    }

    @Test func anAddressOrIPv6PrefixHasAShareUnlessItIsLocal() {
        var slots = ConnectionSlots(QUICLimits())
        #expect(fill(.browsers, &slots) { _ in .v4(0x0808_0808) } == 16)
        slots.release(.browsers, for: .v4(0x0808_0808))
        #expect(fill(.browsers, &slots) { _ in .v4(0x0808_0808) } == 1)
        #expect(fill(.browsers, &slots) { .v6(0x2a00 << 48, UInt64($0)) } == 16)
        #expect(fill(.browsers, &slots) { _ in .loopback } == 480)
    }

    @Test func releasingSlotsDoesNotLiftTheRate() {
        var slots = ConnectionSlots(QUICLimits())
        for (time, expected) in [(now, 128), (now + .seconds(1), 32)] {
            var count = 0
            while count < 10_000, slots.take(.unvalidated, for: .loopback, now: time) {
                slots.release(.unvalidated, for: .loopback)
                count += 1
            }
            #expect(count == expected)
        }
    }
}
