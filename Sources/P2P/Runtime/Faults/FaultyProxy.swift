import NIOCore
import NIOPosix
package import StarlingPrimitives

/// A loopback TCP proxy that reaches a node over a faulty link, for clients that can't inject faults themselves.
package struct FaultyProxy: Sendable {
    package let port: UInt16
    private let listener: any Channel

    /// Listens at a free port of the node's address.
    package init(to node: Endpoint, _ board: FaultBoard) async throws(BindError) {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            // The client isn't read until this has succeeded.
            .childChannelInitializer { client in
                Dialer.connect(to: node, on: client.eventLoop, faults: board) { far in
                    let (near, other) = (Forwarder(), Forwarder())
                    near.partner = other
                    other.partner = near
                    try client.pipeline.syncOperations.addHandler(near)
                    try far.pipeline.syncOperations.addHandler(other)
                }.map { _ in }
            }
        do {
            listener = try await bootstrap.bind(to: SocketAddress(Endpoint(ip: node.ip, port: 0))).get()
        } catch {
            throw BindError(error, .tcp, host: "\(node.ip)", port: 0)
        }
        port = UInt16(listener.localAddress?.port ?? 0)
    }

    /// Accepts no more connections. The open ones end with the node.
    package func close() { listener.close(promise: nil) }
}

/// Forwards its channel's bytes to its partner's channel, with backpressure.
private final class Forwarder: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    var partner: Forwarder?
    private var context: ChannelHandlerContext?
    private var isFull = false
    private var isReadWanted = false

    private var isWritable: Bool { !isFull && context?.channel.isWritable == true }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { (self.context, partner) = (nil, nil) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        partner?.context?.writeAndFlush(data, promise: nil)
    }

    func read(context: ChannelHandlerContext) {
        isReadWanted = partner?.isWritable == false
        if !isReadWanted { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if let partner, partner.isReadWanted, let other = partner.context { partner.read(context: other) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let backlog = event as? FaultyLink.Backlog else { return }
        isFull = backlog.isFull
        channelWritabilityChanged(context: context)
    }

    /// Closes the other channel after its last byte.
    func channelInactive(context: ChannelHandlerContext) {
        guard let other = partner?.context?.channel else { return }
        other.writeAndFlush(ByteBuffer()).whenComplete { _ in other.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
