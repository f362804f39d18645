import NIOCore
import NIOEmbedded
import StarlingFaults
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

@Suite("Faults inside sockets, in virtual time")
struct FaultyLinkTests {
    let board = FaultBoard()
    let channel = EmbeddedChannel()
    let remote = Endpoint(ip: .loopback, port: 7)

    func set(outbound: LinkFault = .sound, inbound: LinkFault = .sound) {
        var processFaults = ProcessFaults()
        processFaults.links[7] = ProcessFaults.Link(outbound: outbound, inbound: inbound)
        board.set(processFaults)
        channel.embeddedEventLoop.run()
    }

    func wait(milliseconds: Int64) { channel.embeddedEventLoop.advanceTime(by: .milliseconds(milliseconds)) }

    func dial() throws {
        try FaultyLink.add(to: channel, board, remote: remote)
        channel.connect(to: SocketAddress(remote), promise: nil)
    }

    @Test func eachDirectionHasItsDelayAndTheEndComesLast() throws {
        try dial()
        set(outbound: LinkFault(delay: 0.1), inbound: LinkFault(delay: 0.3))
        channel.writeAndFlush(ByteBuffer(string: "out"), promise: nil)
        try channel.writeInbound(ByteBuffer(string: "in"))
        channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        wait(milliseconds: 99)
        #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)
        wait(milliseconds: 200)
        #expect(try channel.readOutbound() == ByteBuffer(string: "out"))
        #expect(try channel.readInbound(as: ByteBuffer.self) == nil && channel.isActive)
        wait(milliseconds: 2)
        #expect(try channel.readInbound() == ByteBuffer(string: "in") && !channel.isActive)
    }

    @Test func aDialWaitsForTheEndOfAPartition() throws {
        set(inbound: LinkFault(isCut: true))
        try dial()
        wait(milliseconds: 2000)
        #expect(!channel.isActive)
        set()
        wait(milliseconds: 1000)
        #expect(channel.isActive)
        _ = try channel.finish()
    }

    @Test func datagramsAreLostAndLate() {
        let datagrams = FaultyDatagrams(board, on: channel.eventLoop)
        var passed = 0
        func passing(_ count: Int, to port: UInt16 = 7) -> Int {
            passed = 0
            for _ in 0..<count { datagrams.pass(1, to: Endpoint(ip: .loopback, port: port)) { passed += 1 } }
            wait(milliseconds: 60)
            return passed
        }
        set(outbound: LinkFault(isCut: true))
        #expect([passing(10), passing(10, to: 8)] == [0, 10])
        set(outbound: LinkFault(delay: 0.1, loss: 0.25))
        #expect(passing(2000) == 0)
        #expect((1300...1700).contains(passing(0)))
    }
}
