package import Logging
package import NIOCore
import NIOHTTP1
import NIOPosix
import StarlingRuntime

/// A listening TCP socket, and the connections that it has accepted.
package struct HTTPListener: Sendable {
    private let channel: any Channel
    package let connections: OpenConnections

    /// The limits for clients.
    package struct Limits: Sendable {
        package let maxConnections: Int
        /// The maximum memory of requests and responses in transit, in bytes, over all connections.
        package let maxHeldBytes: Int
        let progress: RequestProgress.Limits

        package init(maxConnections: Int, maxHeldBytes: Int, progress: RequestProgress.Limits) {
            (self.maxConnections, self.maxHeldBytes, self.progress) = (maxConnections, maxHeldBytes, progress)
        }
    }

    /// - Parameters:
    ///   - allows: whether to serve a client. Other connections are closed before they count against the limits.
    ///   - onPause: called when the process has no file descriptors left.
    ///   - onFull: called when a connection is evicted to admit a new one.
    package static func open(
        host: String, port: Int, _ service: HTTPService, _ limits: Limits, _ logger: Logger,
        allows: @escaping @Sendable (SocketAddress?) -> Bool = { _ in true },
        onPause: @escaping @Sendable () -> Void, onFull: @escaping @Sendable () -> Void
    ) async throws -> HTTPListener {
        let connections = OpenConnections(
            maxConnections: max(1, limits.maxConnections), maxHeldBytes: limits.maxHeldBytes, onFull: onFull)
        let channel = try await ServerBootstrap(group: ServerLoop.group)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptPause(onPause: onPause))
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.writeSpin, value: 0)
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelInitializer { channel in
                guard allows(channel.remoteAddress) else {
                    return channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(CloseWhenActive())
                    }
                }
                limitUnsentBytes(of: channel)
                return channel.eventLoop.makeCompletedFuture {
                    try addHandlers(to: channel, service, limits, connections, logger)
                }
            }
            .bind(addressOrName: host, port: port).get()
        return HTTPListener(channel: channel, connections: connections)
    }

    /// Builds the pipeline of an accepted connection. Call it on the channel's event loop.
    package static func addHandlers(
        to channel: any Channel, _ service: HTTPService, _ limits: Limits, _ connections: OpenConnections,
        _ logger: Logger
    ) throws {
        let watch: RequestWatch = RequestWatch(channel, limits: limits.progress, in: connections)
        try channel.pipeline.syncOperations.add(watch, HTTPConnection(channel, service, logger))
    }

    /// Sets `TCP_NOTSENT_LOWAT`, so that a large response is written in short pieces, between which the event loop
    /// serves other connections.
    private static func limitUnsentBytes(of channel: any Channel) {
        #if os(Linux)
            let notSentLowWaterMark: NIOBSDSocket.Option = NIOBSDSocket.Option(rawValue: 25)
            try? channel.syncOptions?.setOption(.tcpOption(notSentLowWaterMark), value: 128 << 10)
        #endif
    }

    /// Returns the URL of a server.
    package static func url(host: String, port: Int) -> String {
        "http://" + (host.contains(":") ? "[\(host)]" : host) + ":\(port)"
    }

    package var port: Int { channel.localAddress?.port ?? 0 }

    /// Stops listening, and closes each connection once its outstanding request is answered.
    package func close() async {
        try? await channel.close()
        await connections.end()
    }
}

/// Closes a refused connection. Failing its initializer instead would report an error to the listener.
private final class CloseWhenActive: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    func channelActive(context: ChannelHandlerContext) { context.close(promise: nil) }
}

extension ChannelPipeline.SynchronousOperations {
    /// Adds a connection's handlers. A request passes them in this order: `ArrivalWatch`, the decoder, `watch`, NIO's
    /// handlers for pipelined and malformed requests, `connection`.
    fileprivate func add(_ watch: RequestWatch, _ connection: HTTPConnection) throws {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderListSize = 80 * 1024
        limits.maxHeaderFieldCount = 1000
        try configureHTTPServerPipeline(withEncoderConfiguration: .init(), withDecoderLimitConfiguration: limits)
        try addHandler(watch, position: .after(handler(type: ByteToMessageHandler<HTTPRequestDecoder>.self)))
        try addHandler(ArrivalWatch(watch), position: .first)
        try addHandler(connection)
    }
}
