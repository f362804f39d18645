import NIOCore
import StarlingDevP2P
import StarlingFiles
import StarlingNodeCore
import StarlingPrimitives

/// Performs the effects of a node's `SocketProtocol` on real sockets, and passes its events to the application.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `home`.
final class SocketDriver: ServiceAttachment, @unchecked Sendable {
    private let home: any EventLoop
    private let host: String
    /// Whether streams and datagrams may come from an address, and go to it.
    let allows: @Sendable (IPAddress) -> Bool
    private let onStop: @Sendable () -> Void
    /// Connects the protocol's events to the application.
    private let subscribe: (NodeDriver) -> Void
    /// Nil unless the node is running.
    private var driver: NodeDriver?
    private var listener: Listener?
    private var datagrams: DatagramSocket?
    private var fetcher: HTTPFetcher?
    private var fetches: [UInt64: CurlSession.Transfer] = [:]
    private var streams: [StreamID: StreamHandler] = [:]
    private var acceptedCount: UInt64 = 0
    /// The streams with writes since the last flush.
    private var unflushed: Set<StreamID> = []
    private var isFlushScheduled: Bool = false

    init<Event: Sendable>(
        home: any EventLoop, host: String, allows: @escaping @Sendable (IPAddress) -> Bool,
        onStop: @escaping @Sendable () -> Void, onEvent: @escaping @Sendable (Event) -> Void
    ) {
        self.home = home
        self.host = host
        self.allows = allows
        self.onStop = onStop
        subscribe = { $0.relays[.sockets] = EventRelay(onEvent) }
    }

    func open(on driver: NodeDriver) async {
        try? await home.submit {
            self.driver = driver
            driver.socketDriver = self
            self.subscribe(driver)
        }.get()
    }

    func close() async {
        try? await home.flatSubmit { [self] in
            driver?.relays[.sockets] = nil
            driver.take()?.socketDriver = nil
            fetcher?.stop()
            fetches = [:]
            for stream in streams.values { stream.close() }
            streams = [:]
            return EventLoopFuture.andAllComplete(
                [listener.take()?.close(), datagrams?.close()].compactMap(\.self), on: home)
        }.get()
        onStop()
    }

    func handle(_ input: SocketInput) {
        if let driver, !driver.isStopping { driver.handle(.socket(input)) }
    }

    func streamEnded(_ id: StreamID) {
        if streams.removeValue(forKey: id) != nil { handle(.closed(id)) }
    }

    func perform(_ effect: SocketEffect) {
        guard let driver else { return }
        switch effect {
        case .listen(let port): listen(on: port, driver.setup)
        case .bind(let port): bind(port, driver.setup)
        case .dial(let id, let endpoint): dial(id, endpoint, driver)
        case .send(let id, let bytes):
            streams[id]?.send(bytes)
            unflushed.insert(id)
            scheduleFlush()
        case .close(let id): streams.removeValue(forKey: id)?.close()
        case .sendDatagram(let bytes, let endpoint):
            if allows(endpoint.ip) { datagrams?.send(bytes, to: endpoint) }
            scheduleFlush()
        case .fetch(let ticket, let request):
            if fetcher == nil { fetcher = HTTPFetcher() }
            fetches[ticket] = fetcher?.fetch(request) { result in
                self.home.execute {
                    self.fetches[ticket] = nil
                    self.handle(.fetched(ticket: ticket, result))
                }
            }
        case .cancelFetch(let ticket): if let transfer = fetches[ticket] { fetcher?.cancel(transfer) }
        case .resolve(let host):
            Task {
                let addresses = await HostResolver.unqueued.addresses(host)
                home.execute { self.handle(.resolved(host: host, addresses)) }
            }
        // The node core responds to it.
        case .requestUpload: break
        }
    }

    private func scheduleFlush() {
        guard !isFlushScheduled else { return }
        isFlushScheduled = true
        home.execute { [self] in
            isFlushScheduled = false
            for id in exchange(&unflushed, with: []) { streams[id]?.flush() }
        }
    }

    private func dial(_ id: StreamID, _ endpoint: Endpoint, _ driver: NodeDriver) {
        guard allows(endpoint.ip) else { return handle(.closed(id)) }
        guard FileDescriptors.areSpare else {
            driver.reportDescriptorShortage()
            return handle(.closed(id))
        }
        let stream = StreamHandler(id, owner: self)
        streams[id] = stream
        var limits = ConnectionLimits.standard
        limits.connect = .seconds(10)
        Dialer.connect(to: endpoint, on: home, limits: limits, faults: driver.setup.faults) {
            try $0.pipeline.syncOperations.addHandler(stream)
        }.whenFailure { _ in stream.fail() }
    }

    private func accept() -> StreamHandler? {
        guard let driver else { return nil }
        guard FileDescriptors.areSpare else {
            driver.reportDescriptorShortage()
            return nil
        }
        acceptedCount += 1
        let stream = StreamHandler(.accepted(acceptedCount), owner: self)
        streams[.accepted(acceptedCount)] = stream
        return stream
    }

    // MARK: Ports

    private func listen(on port: UInt16, _ setup: ConnectionSetup) {
        open { [home] host throws(BindError) in
            try await Listener.bind(host: host, port: port, on: home, children: home, logger: setup.logger) { _ in
                self.accept()
            }
        } then: { bound in
            guard self.driver != nil else { return bound.close().whenComplete { _ in } }
            self.listener = bound
            bound.open()
            self.handle(.listening(port: bound.port))
        }
    }

    private func bind(_ port: UInt16, _ setup: ConnectionSetup) {
        open { [home] host throws(BindError) in
            try await DatagramSocket.bind(host: host, port: port, on: home, logger: setup.logger)
        } then: { bound in
            guard self.driver != nil else { return bound.close().whenComplete { _ in } }
            self.datagrams = bound
            bound.faults = setup.faults
            bound.open { batch in
                for datagram in batch where self.allows(datagram.from.ip) {
                    self.handle(.datagram(datagram.bytes, from: datagram.from))
                }
            }
            self.handle(.bound(port: bound.port))
        }
    }

    /// Binds a socket on the node's address, and passes it to `opened` on the home loop.
    private func open<Socket: Sendable>(
        _ bind: @escaping @Sendable (_ host: String) async throws(BindError) -> Socket,
        then opened: @escaping @Sendable (Socket) -> Void
    ) {
        Task {
            do throws(BindError) {
                let socket = try await BindError.withIPv4Fallback(host, bind)
                home.execute { opened(socket) }
            } catch {
                home.execute { self.handle(.bindFailed("\(error)")) }
            }
        }
    }
}
