import NIOCore
import NIOPosix
import Primitives

/// Opens TCP connections.
enum Dialer {
    /// As in go-ethereum's dialer.
    static let connectTimeout = TimeAmount.seconds(15)

    /// Connects the handler to an endpoint, on the handler's own event loop. The handler reports the result to its
    /// owner.
    static func dial(_ endpoint: Endpoint, for handler: ConnectionHandler) {
        connect(to: endpoint, on: handler.eventLoop, faults: handler.setup.faults) { channel in
            guard !handler.isAborted else { throw ChannelError.ioOnClosedChannel }
            try channel.pipeline.syncOperations.addHandler(handler)
        }.whenFailure { error in handler.connectionFailed(error) }
    }

    /// - Parameter prepare: adds the handlers, on the event loop.
    static func connect(
        to endpoint: Endpoint, on loop: any EventLoop, faults: FaultBoard?,
        prepare: @escaping @Sendable (any Channel) throws -> Void
    ) -> EventLoopFuture<any Channel> {
        ClientBootstrap(group: loop)
            .connectTimeout(connectTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if let faults { try FaultyLine.add(to: channel, faults, remote: endpoint) }
                    try prepare(channel)
                }
            }
            .connect(to: SocketAddress(endpoint))
    }

    /// Why a dial failed, as a short description.
    static func reason(_ error: any Error) -> String {
        switch error {
        case ChannelError.connectTimeout: "no answer within \(connectTimeout.nanoseconds / 1_000_000_000) seconds"
        default: SocketFailure.words(error)
        }
    }
}
