import Logging
import NIOCore
import NIOPosix
import StarlingAdmission
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import Synchronization

/// The transports of one node besides TCP: starts and stops them, and dials through them.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `home`.
final class TransportSet: @unchecked Sendable {
    /// The timeout of one transport's dial. It is short, because TCP is tried only afterwards.
    private static let dialTimeout: Duration = .seconds(3)

    private let transports: [any Transport]
    private let home: any EventLoop
    /// The event loop of dialed streams.
    private let eventLoop: any EventLoop
    private weak var driver: NodeDriver?
    /// ENR entries, buffered until the node starts.
    private var entries: [String: [UInt8]?] = [:]
    /// The number of dials that failed on a transport, and continued on the next one or on TCP.
    private(set) var failedDialCount: Int = 0

    private init(_ transports: [any Transport], home: any EventLoop, eventLoop: any EventLoop) {
        self.transports = transports
        self.home = home
        self.eventLoop = eventLoop
    }

    // MARK: Lifetime

    /// Starts a node's transports. Returns nil if it has none.
    static func start(
        _ configuration: NodeServiceConfiguration, beside listener: Listener, for driver: NodeDriver,
        _ acceptor: Acceptor
    ) async throws(NodeServiceError) -> TransportSet? {
        guard !configuration.transports.isEmpty else { return nil }
        let group = driver.loops.group
        let set = TransportSet(configuration.transports, home: driver.home, eventLoop: group.next())
        try await set.start(configuration, on: listener.endpoint?.ip ?? .loopback, group: group, acceptor: acceptor)
        return set
    }

    /// If one transport fails, those before it are stopped again.
    private func start(
        _ configuration: NodeServiceConfiguration, on address: IPAddress, group: any EventLoopGroup, acceptor: Acceptor
    ) async throws(NodeServiceError) {
        for (index, transport) in transports.enumerated() {
            var context = TransportContext(
                eventLoop: eventLoop, group: group, bindAddress: address,
                dialTimeout: Self.dialTimeout * configuration.node.timeoutScale, logger: configuration.logger,
                accept: { [name = transport.name] in acceptor.accept($0, of: name) },
                advertise: { [weak self, home] entries in home.execute { [self] in self?.advertise(entries) } })
            context.admitsBrowsers = configuration.node.browsers != nil
            context.allows = { address in acceptor.policy.withLock { $0 }?.allows(address) ?? true }
            do {
                try await transport.start(context)
            } catch {
                for started in transports.prefix(index) { await started.stop() }
                throw (error as? BindError).map { .bind($0) }
                    ?? .node(.record("the \(transport.name) transport can't start: \(error)"))
            }
        }
    }

    /// Call this right after the driver's `start`, before it performs the first dials.
    func attach(to driver: NodeDriver) {
        self.driver = driver
        driver.transports = self
        advertise([:])
    }

    func stop() async {
        for transport in transports { await transport.stop() }
    }

    private func advertise(_ changes: [String: [UInt8]?]) {
        entries.merge(changes) { $1 }
        guard let driver, !driver.isStopping else { return }
        for (key, value) in entries.sorted(by: { $0.key < $1.key }) {
            driver.handle(.setRecordEntry(key, rlp: value ?? []))
            guard driver.core.status.record.value(of: key).map(Array.init) != value else { continue }
            driver.warn("the node record has no room for the entry '\(key)', so other nodes may dial this one over TCP")
        }
        entries = [:]
    }

    // MARK: Dialing

    /// Dials through each transport that can reach the node, until one succeeds.
    ///
    /// - Returns: nil if none can reach the node. The stream is delivered on `eventLoop`.
    func dial(_ contact: NodeContact) -> EventLoopFuture<TransportStream>? { dial(contact, startingAt: 0) }

    private func dial(_ contact: NodeContact, startingAt first: Int) -> EventLoopFuture<TransportStream>? {
        for (index, transport) in transports.enumerated().dropFirst(first) {
            guard let attempt = transport.dial(contact) else { continue }
            return attempt.map { $0.named(transport.name) }.hop(to: home).flatMapError { error in
                self.failedDialCount += 1
                self.driver?.setup.logger.debug(
                    "a dial failed; trying the next transport",
                    metadata: ["transport": "\(transport.name)", "node": "\(contact.id.short)", "error": "\(error)"])
                return self.dial(contact, startingAt: index + 1) ?? self.home.makeFailedFuture(error)
            }.hop(to: eventLoop)
        }
        return nil
    }
}

extension TransportStream {
    /// Returns the stream with its transport's name, unless it already has a name.
    func named(_ name: String) -> TransportStream {
        var stream = self
        stream.protocolName = protocolName ?? name
        return stream
    }
}
