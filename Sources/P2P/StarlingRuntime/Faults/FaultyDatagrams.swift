import Faults
import NIOCore
import Primitives
import SansIO

/// Drops and delays outbound datagrams according to their links' faults.
final class FaultyDatagrams: ChannelOutboundHandler {
    typealias OutboundIn = AddressedEnvelope<ByteBuffer>

    private let board: FaultBoard
    private let clock = NodeClock()
    private var random = NodeRandom.system()
    /// Keyed by the ports on the board, so there is at most one entry per node.
    private var links: [UInt16: (bottleneck: Bottleneck, heldBytes: Int)] = [:]

    /// The limit per link.
    private static let maxHeldBytes = 256 << 10

    init(_ board: FaultBoard) { self.board = board }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let envelope = unwrapOutboundIn(data)
        guard let remote = Endpoint(envelope.remoteAddress), case let fault = board.link(to: remote).outbound,
            fault != .sound
        else { return context.write(data, promise: promise) }
        promise?.succeed()
        let (bytes, now) = (envelope.data.readableBytes, clock.now(on: context.eventLoop))
        var link = links[remote.port] ?? (Bottleneck(), 0)
        guard !fault.isCut, !random.chance(fault.loss), link.heldBytes < Self.maxHeldBytes,
            link.bottleneck.fullUntil(fault, now: now) == nil
        else { return }
        let arrival = link.bottleneck.pass(bytes, fault, now: now) + fault.drawDelay(using: &random)
        link.heldBytes += bytes
        links[remote.port] = link
        context.eventLoop.assumeIsolated().scheduleTask(deadline: clock.deadline(arrival)) {
            self.links[remote.port]?.heldBytes -= bytes
            if context.channel.isActive { context.writeAndFlush(data, promise: nil) }
        }
    }
}
