import Logging
import NIOCore
import NIOPosix
import StarlingCapabilityPlugins
import StarlingDevP2P
import StarlingEthCrypto
import StarlingLibC
import StarlingNodeCore

/// The Unix socket of one capability, which one external plugin at a time serves.
///
/// It is `@unchecked Sendable`: its mutable state is confined to the home loop, to which `open` and `close` hop.
final class SidecarSocket: ServiceAttachment, @unchecked Sendable {
    let reservation: SidecarReservation
    private let logger: Logger
    private var driver: NodeDriver?
    private var channel: (any Channel)?
    private var plugins: [ObjectIdentifier: SidecarHandler] = [:]
    private var attached: SidecarHandler?
    private var attachments: UInt64 = 0
    /// The number of messages that no plugin has been sent, which is reported to the next one.
    private var missedCount: UInt64 = 0

    /// The maximum number of connected plugins; all but the first are refused with a reason.
    private static let maxPlugins = 4

    init(_ reservation: SidecarReservation, logger: Logger) {
        self.reservation = reservation
        self.logger = logger
    }

    private var name: CapabilityName { reservation.descriptor.name }

    func open(on driver: NodeDriver) async throws(BindError) {
        let path = reservation.path
        // A killed node leaves its socket file behind, to which nothing can connect.
        if let other = try? await ClientBootstrap(group: driver.home).connect(unixDomainSocketPath: path).get() {
            try? await other.close()
            throw .pathInUse(path)
        }
        do {
            let bound = ServerBootstrap(group: driver.home)
                .serverChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let pause = AcceptPause { driver.reportDescriptorShortage() }
                        try channel.pipeline.syncOperations.addHandler(pause)
                    }
                }
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        guard let handler = self.accept(driver) else { throw ChannelError.inputClosed }
                        try channel.pipeline.syncOperations.addHandler(handler)
                    }
                }
                .withBoundSocket(try PrivateSocket.bound(to: path))
            try await bound.map { channel in
                self.driver = driver
                self.channel = channel
                driver.relays[self.name] = EventRelay { [weak self] (event: RelayEvent<RawMessage>) in
                    self?.relay(event)
                } lagged: { [weak self] count in
                    self?.attached?.relayLoss(of: count)
                }
            }.get()
        } catch {
            throw .pathFailed(path, reason: SocketFailure.describe(error))
        }
    }

    func close() async {
        guard let home = driver?.home else { return }
        let closed = home.flatSubmit { () -> EventLoopFuture<Void> in
            for plugin in self.plugins.values { plugin.close() }
            self.driver = nil
            guard let channel = self.channel else { return home.makeSucceededVoidFuture() }
            self.channel = nil
            unlink(self.reservation.path)
            return channel.close()
        }
        try? await closed.get()
    }

    private func relay(_ event: RelayEvent<RawMessage>) {
        attached?.relay(event)
        guard let attached, attached.session.isServing else {
            if case .received = event { missedCount &+= 1 }
            return
        }
        attached.relayLoss(of: missedCount)
        missedCount = 0
    }

    // MARK: From the handlers, on the home loop

    private func accept(_ driver: NodeDriver) -> SidecarHandler? {
        guard self.driver != nil, plugins.count < Self.maxPlugins else { return nil }
        let session = SidecarSession(reservation.descriptor, own: driver.core.configuration.key.publicKey)
        let handler = SidecarHandler(session, socket: self)
        plugins[ObjectIdentifier(handler)] = handler
        return handler
    }

    /// The number of a new attachment; nil while another plugin is attached.
    func attach(_ plugin: SidecarHandler) -> UInt64? {
        guard attached == nil else { return nil }
        attached = plugin
        attachments += 1
        logger.debug("a plugin has attached", metadata: ["capability": "\(name)"])
        driver?.events.emit(.sidecar(name, isAttached: true))
        return attachments
    }

    func perform(_ command: RelayCommand<RawMessage>) { driver?.handle(.command(name, command)) }

    /// Reports that a plugin has disconnected, or is being disconnected.
    func detach(_ plugin: SidecarHandler) {
        guard attached === plugin else { return }
        attached = nil
        missedCount &+= plugin.session.undeliveredCount
        logger.debug("the plugin has disconnected", metadata: ["capability": "\(name)"])
        driver?.events.emit(.sidecar(name, isAttached: false))
    }

    func closed(_ plugin: SidecarHandler) { plugins[ObjectIdentifier(plugin)] = nil }
}
