import NIOCore
import NIOPosix
import NIOSOCKS
import Primitives

/// A SOCKS5 proxy (RFC 1928) that all dials go through, and that looks up host names.
package struct SOCKSProxy: Hashable, Sendable, CustomStringConvertible {
    /// Tor may need a while for a circuit.
    private static let timeout = TimeAmount.seconds(60)

    private let host: String
    private let port: UInt16

    package init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// The proxy itself has failed, which says nothing about the dialed node.
    struct Failure: Error {
        let reason: String
    }

    /// Connects a handler through the proxy. Called on its event loop.
    func dial(_ target: SOCKSAddress, for handler: ConnectionHandler) -> EventLoopFuture<Void> {
        ClientBootstrap(group: handler.eventLoop)
            .connectTimeout(Dialer.connectTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connect(host: host, port: Int(port))
            .flatMapErrorThrowing { throw Failure(reason: Dialer.reason($0)) }
            .flatMap { channel in
                let established = channel.eventLoop.makePromise(of: Void.self)
                let alarm = channel.eventLoop.scheduleTask(in: Self.timeout) { channel.close(promise: nil) }
                established.futureResult.whenComplete { _ in alarm.cancel() }
                do {
                    try handler.dials(on: channel)
                    try channel.pipeline.syncOperations.addHandlers(
                        SOCKSClientHandler(targetAddress: target), Waiter(established))
                } catch {
                    established.fail(error)
                    channel.close(promise: nil)
                }
                return established.futureResult.flatMapThrowing { try handler.begin(on: channel) }
            }
    }

    private final class Waiter: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let established: EventLoopPromise<Void>

        init(_ established: EventLoopPromise<Void>) { self.established = established }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if event is SOCKSProxyEstablishedEvent { established.succeed() }
        }

        func handlerRemoved(context: ChannelHandlerContext) { established.fail(ChannelError.ioOnClosedChannel) }
    }
}

/// Addresses that stand for host names which only the proxy may look up. They are from 198.18.0.0/15, where no node is.
struct ProxiedNames {
    private static let first: UInt32 = 0xc612_0001

    private var names: [String] = []

    mutating func address(of host: String) -> IPAddress {
        if !names.contains(host) { names.append(host) }
        return .v4(Self.first + UInt32(names.firstIndex(of: host) ?? 0))
    }

    /// What the proxy is told for an endpoint.
    func target(_ endpoint: Endpoint) -> SOCKSAddress {
        guard case .v4(let value) = endpoint.ip, value &- Self.first < names.count else {
            return .address(SocketAddress(endpoint))
        }
        return .domain(names[Int(value - Self.first)], port: Int(endpoint.port))
    }
}
