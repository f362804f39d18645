import NIOCore
import NIOPosix
import NIOSOCKS
import Primitives

/// A SOCKS5 proxy (RFC 1928) that all dials go through, and that looks up host names.
package struct SOCKSProxy: Hashable, Sendable, CustomStringConvertible {
    /// Tor may need a while for a circuit.
    private static let timeout = TimeAmount.seconds(60)
    /// The greeting involves only the proxy itself. An HTTP proxy never answers it.
    private static let greetingTimeout: TimeAmount = .seconds(10)

    private let host: String
    private let port: UInt16

    package init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Connects a handler through the proxy. Called on its event loop.
    func dial(_ target: SOCKSAddress, for handler: ConnectionHandler) -> EventLoopFuture<Void> {
        ClientBootstrap(group: handler.eventLoop)
            .connectTimeout(Dialer.connectTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connect(host: host, port: Int(port))
            .flatMapErrorThrowing { throw Failure.unreachable(reason: Dialer.reason($0)) }
            .flatMap { channel in
                let established = channel.eventLoop.makePromise(of: Void.self)
                do {
                    try handler.dials(on: channel)
                    let greeting: GreetingWatch = GreetingWatch(established)
                    try channel.pipeline.syncOperations.addHandlers(
                        greeting, SOCKSClientHandler(targetAddress: target), Waiter(established, greeting))
                    established.futureResult.whenFailure { _ in channel.close(promise: nil) }
                } catch {
                    established.fail(error)
                    channel.close(promise: nil)
                }
                return established.futureResult.flatMapThrowing { try handler.begin(on: channel) }
            }
    }

    /// Sees the proxy's bytes before the SOCKS handler does, and fails the dial when a timeout expires.
    private final class GreetingWatch: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let established: EventLoopPromise<Void>
        private var alarm: Scheduled<Void>?
        private(set) var hasResponse: Bool = false

        init(_ established: EventLoopPromise<Void>) { self.established = established }

        func handlerAdded(context: ChannelHandlerContext) { fail(.silent, in: SOCKSProxy.greetingTimeout, context) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if !hasResponse { fail(.noReply, in: SOCKSProxy.timeout, context) }
            hasResponse = true
            context.fireChannelRead(data)
        }

        private func fail(_ failure: Failure, in delay: TimeAmount, _ context: ChannelHandlerContext) {
            alarm?.cancel()
            let task: Scheduled<Void> = context.eventLoop.scheduleTask(in: delay) { [established] in
                established.fail(failure)
            }
            established.futureResult.whenComplete { _ in task.cancel() }
            alarm = task
        }
    }

    /// Completes the promise with the result of the SOCKS handshake.
    private final class Waiter: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let established: EventLoopPromise<Void>
        private let greeting: GreetingWatch

        init(_ established: EventLoopPromise<Void>, _ greeting: GreetingWatch) {
            (self.established, self.greeting) = (established, greeting)
        }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if event is SOCKSProxyEstablishedEvent { established.succeed() }
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            if !(error is IOError) { established.fail(Failure(handshake: error)) }
            context.fireErrorCaught(error)
        }

        func handlerRemoved(context: ChannelHandlerContext) {
            established.fail(greeting.hasResponse ? Failure.noReply : Failure.closed)
        }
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
