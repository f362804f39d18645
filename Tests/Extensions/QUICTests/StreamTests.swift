import NIOCore
import StarlingPrimitives
import StarlingQUIC
import StarlingRuntime
import Synchronization
import Testing

@Suite(
    "A QUIC stream behaves like a TCP socket",
    .needsQUIC, .hangLimit)
struct StreamTests {
    @Test func megabytesArriveInBothDirections() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let (dialed, accepted) = try await client.connect(to: server)
            try await dialed.exchange(6 << 20, with: accepted)
            #expect(accepted.stream.remote == Endpoint(ip: .loopback, port: client.transport.port))
            #expect(!accepted.stream.isBrowser)
        }
    }

    @Test func bothEndsExportTheSameKeyAndEachConnectionAnother() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let (first, firstAccepted) = try await client.connect(to: server)
            let (second, secondAccepted) = try await server.connect(to: client)
            #expect(first.stream.channelBinding == firstAccepted.stream.channelBinding)
            #expect(second.stream.channelBinding == secondAccepted.stream.channelBinding)
            #expect(first.stream.channelBinding != second.stream.channelBinding)
        }
    }

    @Test func lostPacketsAreRetransmitted() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            let (dialed, accepted) = try await client.connect(to: server, server.contact(through: forwarder))
            forwarder.state.withLock { $0.lossInterval = 23 }
            try await dialed.exchange(300_000, with: accepted)
        }
    }

    @Test(arguments: [1300, 300_000])
    func aStreamSurvivesAShrinkingMTU(count: Int) async throws {
        // Small packets still arrive, so neither end is idle.
        try await withNodes(TestNode { $0.keepAlive = .milliseconds(50) }, TestNode()) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            let (dialed, accepted) = try await client.connect(to: server, server.contact(through: forwarder))
            // Both ends discover that the path carries larger packets.
            try await dialed.exchange(100_000, with: accepted)
            forwarder.state.withLock { $0.maxLength = 1200 }
            try await dialed.exchange(count, with: accepted)
        }
    }

    @Test func aReaderThatStopsBlocksTheWriter() async throws {
        try await withNodes(TestNode(), TestNode(readsInbound: false)) { client, server in
            let (dialed, bytes) = (try await client.dial(server.contact()), pattern(1 << 20))
            let isWritten = Atomic(false)
            dialed.channel.writeAndFlush(bytes).whenSuccess { isWritten.store(true, ordering: .relaxed) }
            try await eventually { server.accepted.count == 1 }
            let accepted = server.accepted[0]
            // Enough round trips for the whole write, if flow control allowed it.
            for _ in 0..<50 {
                accepted.send(pattern(10))
                try await dialed.expect(pattern(10))
            }
            let wasWritten = isWritten.load(ordering: .relaxed)
            #expect(accepted.receivedCount == 0 && dialed.writability == [false] && !wasWritten)

            accepted.channel.read()
            try await eventually { accepted.receivedCount > 0 }
            #expect(accepted.receivedCount <= 64 << 10)
            try await accepted.channel.setOption(.autoRead, value: true).get()
            try await accepted.expect(bytes)
            try await eventually { dialed.writability == [false, true] && isWritten.load(ordering: .relaxed) }
        }
    }

    @Test func unacknowledgedBytesMakeTheChannelUnwritable() async throws {
        let client = try await TestNode { $0.nodeBuffers.unacknowledged = 2000 }
        try await withNodes(client, TestNode()) { client, server in
            let forwarder = try await Forwarder(to: server.transport.port)
            defer { forwarder.close() }
            let (dialed, accepted) = try await client.connect(to: server, server.contact(through: forwarder))
            forwarder.state.withLock { $0.forwardsResponses = false }
            dialed.send(pattern(3000))
            try await accepted.expect(pattern(3000))
            #expect(!dialed.channel.isWritable)
            forwarder.state.withLock { $0.forwardsResponses = true }
            try await eventually { dialed.channel.isWritable }
        }
    }

    @Test func aHalfClosedStreamStillCarriesTheOtherDirection() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let (dialed, accepted) = try await client.connect(to: server)
            try await accepted.channel.setOption(.allowRemoteHalfClosure, value: true).get()
            dialed.send(pattern(200_000))
            try await dialed.channel.close(mode: .output)
            await #expect(throws: ChannelError.outputClosed) { try await dialed.channel.writeAndFlush(pattern(1)) }
            try await eventually { accepted.isInputClosed }
            #expect(accepted.receivedCount == 200_000)

            accepted.send(pattern(100_000))
            try await dialed.expect(pattern(100_000))
            try await accepted.channel.close(mode: .output)
            try await eventually { !dialed.channel.isActive && !accepted.channel.isActive }
            try await dialed.channel.closeFuture.get()
            try await eventually { client.statistics.openConnections + server.statistics.openConnections == 0 }
        }
    }

    @Test func closingDeliversTheLastBytes() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let (dialed, accepted) = try await client.connect(to: server)
            dialed.send(pattern(1 << 20))
            try await dialed.channel.close()
            try await eventually { !accepted.channel.isActive }
            try await accepted.expect(pattern(1 << 20))
            #expect(accepted.error == nil)
            try await eventually { client.statistics.openConnections + server.statistics.openConnections == 0 }
        }
    }

    @Test func aPeerThatNeverReadsDoesNotKeepAClosedConnection() async throws {
        let client = try await TestNode { $0.lingerTimeout = .milliseconds(200) }
        try await withNodes(client, TestNode(readsInbound: false)) { client, server in
            let dialed = try await client.dial(server.contact())
            dialed.send(pattern(1 << 20))
            try await eventually { server.accepted.count == 1 }
            try await dialed.channel.close()
            try await eventually { client.statistics.openConnections + server.statistics.openConnections == 0 }
        }
    }

    @Test func stoppingNotifiesPeers() async throws {
        try await withNodes(TestNode(), TestNode()) { client, server in
            let (dialed, accepted) = try await client.connect(to: server)
            accepted.send(pattern(100))
            await server.transport.stop()
            try await eventually { !dialed.channel.isActive }
            try await dialed.expect(pattern(100))
        }
    }
}
