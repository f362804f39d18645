import Logging
import NIOCore
import NIOPosix
import StarlingPrimitives

/// The TCP port that peers dial. After `bind` the kernel queues connections; they are accepted after `open`.
///
/// `accept` also reports errors of the accepted connection, and NIO closes the listener after those it doesn't know. So
/// a closed listener is bound again; otherwise the node would not accept connections any more.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `home`.
final class Listener: @unchecked Sendable {
    let port: UInt16
    /// The address and port that it is bound to.
    let endpoint: Endpoint?
    private let host: String
    private let home: any EventLoop
    private let bootstrap: ServerBootstrap
    private let logger: Logger
    private(set) var channel: any Channel
    private var isClosing = false
    /// Whether dials may come from its port. Set before `open`.
    var sharesPort = false

    /// The maximum number of connections that wait to be accepted.
    private static let backlog: CInt = 256
    private static let rebindDelay = TimeAmount.milliseconds(100)

    /// - Parameters:
    ///   - onPause: called on the home loop when the listener pauses for lack of file descriptors.
    ///   - accept: called on the new connection's event loop; returns nil to refuse the connection.
    static func bind(
        host: String, port: UInt16, on home: any EventLoop, children: any EventLoopGroup, logger: Logger,
        onPause: @escaping @Sendable () -> Void = {},
        accept: @escaping @Sendable (any Channel) -> (any ChannelHandler & Sendable)?
    ) async throws(BindError) -> Listener {
        let bootstrap = ServerBootstrap(group: home, childGroup: children)
            .serverChannelOption(.backlog, value: backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.autoRead, value: false)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptPause(onPause: onPause))
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let handler = accept(channel) else { throw ChannelError.inputClosed }
                    try channel.pipeline.syncOperations.addHandler(handler)
                }
            }
        do {
            let channel = try await bootstrap.bind(addressOrName: host, port: Int(port)).get()
            return Listener(channel, host: host, port: port, home: home, bootstrap: bootstrap, logger: logger)
        } catch {
            throw BindError(error, .tcp, host: host, port: port)
        }
    }

    private init(
        _ channel: any Channel, host: String, port: UInt16, home: any EventLoop, bootstrap: ServerBootstrap,
        logger: Logger
    ) {
        self.channel = channel
        self.port = UInt16(channel.localAddress?.port ?? Int(port))
        endpoint = channel.localAddress.flatMap { Endpoint($0) }
        self.host = host
        self.home = home
        self.bootstrap = bootstrap
        self.logger = logger
    }

    /// Starts accepting connections. Called on the home loop.
    func open() {
        channel.closeFuture.whenComplete { _ in self.handleClose() }
        // Only after the bind, so that a second node on this port still fails with EADDRINUSE.
        if sharesPort { channel.setOption(.socketOption(.reusePort), value: 1).whenFailure { _ in } }
        channel.setOption(.autoRead, value: true).whenFailure { _ in }
    }

    /// Called on the home loop.
    func close() -> EventLoopFuture<Void> {
        isClosing = true
        return channel.close().flatMapError { _ in self.home.makeSucceededVoidFuture() }
    }

    private func handleClose() {
        guard !isClosing else { return }
        logger.debug("the TCP listener was closed; rebinding it", metadata: ["port": "\(port)"])
        home.scheduleTask(in: Self.rebindDelay) { self.rebind() }
    }

    private func rebind() {
        guard !isClosing else { return }
        bootstrap.bind(addressOrName: host, port: Int(port)).whenComplete { result in
            guard case .success(let channel) = result else { return self.handleClose() }
            guard !self.isClosing else { return channel.close(promise: nil) }
            self.channel = channel
            self.open()
        }
    }
}
