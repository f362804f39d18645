import NIOCore
import NIOPosix
import StarlingDevP2P
import StarlingNAT
import StarlingPrimitives

/// Opens outbound connections.
enum Dialer {
    /// Connects the handler to the stream of another transport, or over TCP if there is none or its dial fails.
    ///
    /// - Parameter listening: the listener's endpoint, if dials may come from its port.
    static func dial(
        _ endpoint: Endpoint, preferring stream: EventLoopFuture<TransportStream>?, listening: Endpoint?,
        for handler: ConnectionHandler
    ) {
        guard let stream else {
            guard let listening, Reach.dialsFromListeningPort(to: endpoint.ip) else {
                return dial(endpoint, for: handler)
            }
            return dial(endpoint, from: listening, for: handler)
        }
        stream.whenComplete { result in
            guard case .success(let stream) = result else {
                return dial(endpoint, preferring: nil, listening: listening, for: handler)
            }
            // This fails only for a closed channel, which `begin` reports.
            if let faults = handler.setup.faults { try? FaultyLink.add(to: stream.channel, faults, remote: endpoint) }
            handler.begin(on: stream)
        }
    }

    /// Connects the handler to an endpoint, on the handler's own event loop. The handler reports the result to its
    /// owner.
    static func dial(_ endpoint: Endpoint, for handler: ConnectionHandler) {
        connect(to: endpoint, on: handler.eventLoop, limits: handler.setup.limits, faults: handler.setup.faults) {
            channel in
            guard !handler.isAborted else { throw ChannelError.ioOnClosedChannel }
            try channel.pipeline.syncOperations.addHandler(handler)
        }.whenFailure { error in handler.connectionFailed(error) }
    }

    /// Dials from the listening port, or from an ephemeral port if the system refuses that.
    static func dial(_ endpoint: Endpoint, from listening: Endpoint, for handler: ConnectionHandler) {
        // On the event loop, so that nothing is read before the handler is added.
        handler.eventLoop.execute {
            bootstrap(on: handler.eventLoop, from: listening, to: endpoint, timeout: handler.setup.limits.connect)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        if let faults = handler.setup.faults {
                            try FaultyLink.add(to: channel, faults, remote: endpoint)
                        }
                        try handler.registerDial(on: channel)
                    }
                }
                .connect(to: SocketAddress(endpoint)).flatMapThrowing(handler.begin).whenFailure { error in
                    guard isSourcePortUnusable(error) else { return handler.connectionFailed(error) }
                    dial(endpoint, for: handler)
                }
        }
    }

    /// Returns a bootstrap that connects from the listener's address, and from its port unless that is 0.
    static func bootstrap(on loop: any EventLoop, from own: Endpoint, to endpoint: Endpoint, timeout: Duration)
        -> ClientBootstrap
    {
        let ip: IPAddress = !own.ip.isUnspecified ? own.ip : endpoint.ip.isV4 ? .v4(0) : .v6(0, 0)
        return ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(timeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.socketOption(.so_reuseaddr), value: 1)
            .channelOption(.socketOption(.reusePort), value: 1)
            .bind(to: SocketAddress(Endpoint(ip: ip, port: own.port)))
    }

    /// - Parameter prepare: adds the handlers, on the event loop.
    static func connect(
        to endpoint: Endpoint, on loop: any EventLoop, limits: ConnectionLimits = .standard, faults: FaultBoard?,
        prepare: @escaping @Sendable (any Channel) throws -> Void
    ) -> EventLoopFuture<any Channel> {
        var bootstrap = ClientBootstrap(group: loop)
        // The nodes of a cluster share one host, which would choose the same source address for all of them.
        if let own = faults?.ownAddress { bootstrap = bootstrap.bind(to: SocketAddress(Endpoint(ip: own, port: 0))) }
        return bootstrap.connectTimeout(TimeAmount(limits.connect))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if let faults { try FaultyLink.add(to: channel, faults, remote: endpoint) }
                    try prepare(channel)
                }
            }
            .connect(to: SocketAddress(endpoint))
    }

    /// Why a dial failed, as a short description.
    static func reason(_ error: any Error) -> String {
        guard case ChannelError.connectTimeout(let timeout) = error else { return SocketFailure.describe(error) }
        return "no response within \(timeout.nanoseconds / 1_000_000_000) seconds"
    }
}
