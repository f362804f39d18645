import NIOCore
import NIOPosix
import StarlingDevP2P
import StarlingPrimitives

/// A SOCKS5 proxy (RFC 1928). It carries all outbound connections, and resolves peers' host names.
public struct SOCKSProxy: Hashable, Sendable, CustomStringConvertible {
    /// A user name and a password (RFC 1929). They travel to the proxy unencrypted, and are left out of descriptions.
    public struct Credentials: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
        let request: [UInt8]

        /// Returns nil unless both have 1 to 255 bytes of UTF-8.
        public init?(user: String, password: String) {
            let fields = [Array(user.utf8), Array(password.utf8)]
            guard fields.allSatisfy({ (1...255).contains($0.count) }) else { return nil }
            request = [1] + fields.flatMap { [UInt8($0.count)] + $0 }
        }

        public var description: String { "Credentials(hidden)" }

        public var customMirror: Mirror { Mirror(self, children: []) }
    }

    /// The proxy's IP address or host name.
    public let host: String
    /// The proxy's TCP port.
    public let port: UInt16
    /// The login for a proxy that requires one.
    public var credentials: Credentials?

    /// Creates the proxy's settings without resolving `host` or connecting to it.
    public init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Connects a handler through the proxy. Called on its event loop.
    func dial(_ target: SOCKSHandshake.Target, for handler: ConnectionHandler) -> EventLoopFuture<Void> {
        ClientBootstrap(group: handler.eventLoop)
            .connectTimeout(TimeAmount(handler.setup.limits.connect))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .resolver(DialResolver(host: host, on: handler.eventLoop))
            .connect(host: host, port: Int(port))
            .flatMapErrorThrowing { throw Failure.unreachable(reason: Dialer.reason($0)) }
            .flatMap { channel in
                let established = channel.eventLoop.makePromise(of: Void.self)
                established.futureResult.whenFailure { _ in channel.close(promise: nil) }
                do {
                    try handler.registerDial(on: channel)
                    let handshake = SOCKSHandshake(target, credentials: credentials)
                    try channel.pipeline.syncOperations.addHandler(HandshakeHandler(handshake, established))
                } catch {
                    established.fail(error)
                }
                return established.futureResult.flatMapThrowing { try handler.begin(on: channel) }
            }
    }

    /// Runs the handshake with its timeouts, and then passes all bytes through.
    private final class HandshakeHandler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias InboundOut = ByteBuffer
        typealias OutboundOut = ByteBuffer

        /// The greeting involves only the proxy itself. An HTTP proxy never responds to it.
        private static let greetingTimeout: TimeAmount = .seconds(10)
        /// Tor may need a while to build a circuit.
        private static let connectTimeout: TimeAmount = .seconds(60)

        private let established: EventLoopPromise<Void>
        /// Nil once the handshake has ended.
        private var handshake: SOCKSHandshake?
        private var timeoutTask: Scheduled<Void>?
        private var hasResponse: Bool = false

        init(_ handshake: SOCKSHandshake, _ established: EventLoopPromise<Void>) {
            self.handshake = handshake
            self.established = established
        }

        func handlerAdded(context: ChannelHandlerContext) {
            fail(.silent, in: Self.greetingTimeout, context)
            guard context.channel.isActive, let handshake else { return established.fail(Failure.closed) }
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: handshake.greeting)), promise: nil)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            guard handshake != nil else { return context.fireChannelRead(data) }
            if !hasResponse { fail(.noReply, in: Self.connectTimeout, context) }
            hasResponse = true
            do throws(Failure) {
                switch try handshake?.receive(unwrapInboundIn(data).readableBytesView) {
                case .send(let bytes): context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
                case .established(let rest):
                    handshake = nil
                    established.succeed()
                    if !rest.isEmpty { context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: rest))) }
                case nil: break
                }
            } catch {
                handshake = nil
                established.fail(error)
            }
        }

        func handlerRemoved(context: ChannelHandlerContext) {
            established.fail(hasResponse ? Failure.noReply : Failure.closed)
        }

        private func fail(_ failure: Failure, in delay: TimeAmount, _ context: ChannelHandlerContext) {
            timeoutTask?.cancel()
            let task = context.eventLoop.scheduleTask(in: delay) { [established] in established.fail(failure) }
            established.futureResult.whenComplete { _ in task.cancel() }
            timeoutTask = task
        }
    }
}

/// Placeholder addresses for host names that only the proxy may resolve, from the reserved range 198.18.0.0/15.
struct ProxiedNames {
    private static let first: UInt32 = 0xc612_0001

    private var names: [String] = []

    mutating func address(of host: String) -> IPAddress {
        if !names.contains(host) { names.append(host) }
        return .v4(Self.first + UInt32(names.firstIndex(of: host) ?? 0))
    }

    /// Returns the destination to request from the proxy for an endpoint.
    func target(_ endpoint: Endpoint) -> SOCKSHandshake.Target {
        guard case .v4(let value) = endpoint.ip, value &- Self.first < names.count else {
            return .address(endpoint)
        }
        return .domain(names[Int(value - Self.first)], port: endpoint.port)
    }
}
