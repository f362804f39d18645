import NIOCore
import StarlingAdmission
import StarlingDevP2P
import StarlingNodeCore
import StarlingPrimitives
import Synchronization

/// Assigns IDs to accepted connections, and limits how many are open.
///
/// The peer book decides which of them may become peers; this limit protects against floods that the driver's event
/// loop couldn't keep up with.
final class Acceptor: Sendable {
    private let driver = Mutex<NodeDriver?>(nil)
    private let accepted = Atomic<UInt64>(0)
    private let open = Atomic<Int>(0)
    private let openBrowsers = Atomic<Int>(0)
    private let limit: Int
    private let browserLimit: Int
    private let trusted = Atomic<Int>(0)
    /// A copy of the kernel's admission policy, for transports on other event loops.
    let policy: Mutex<(any AdmissionPolicy)?>

    /// The maximum number of open connections that aren't peers: those in a handshake or about to be closed.
    private static let maxHandshakes = 256

    init(_ node: NodeConfiguration) {
        policy = Mutex(node.admission?.policy)
        limit = NodeConfiguration.usableSlots(node.maxPeers) + Self.maxHandshakes
        browserLimit = node.browsers.map { NodeConfiguration.usableSlots($0.maxPeers) + Self.maxHandshakes } ?? 0
    }

    /// Raises the limit by the number of trusted nodes, which don't count towards the maximum number of peers.
    func setTrustedCount(_ count: Int) { trusted.store(count, ordering: .relaxed) }

    /// Sets the driver that receives new connections; nil refuses them all.
    func setDriver(_ driver: NodeDriver?) { self.driver.withLock { $0 = driver } }

    /// Reports that the listener pauses for lack of file descriptors.
    func listenerPaused() { driver.withLock { $0 }?.reportDescriptorShortage() }

    /// Creates the handler of a new TCP connection, on its event loop; nil refuses it.
    func accept(_ channel: any Channel, as role: ConnectionHandler.Role = .recipient) -> ConnectionHandler? {
        guard let remote = channel.remoteAddress.flatMap({ Endpoint($0) }), admitPeer(channel) else { return nil }
        return makeHandler(nextID(), role, on: channel.eventLoop, from: remote)
    }

    /// Accepts a stream of another transport, on its event loop, or closes it.
    func accept(_ stream: TransportStream, of transport: String) {
        let channel = stream.channel
        guard stream.isBrowser ? admitBrowser(channel) : admitPeer(channel),
            let handler = makeHandler(
                nextID().markedNonTCP(isBrowser: stream.isBrowser), .recipient, on: channel.eventLoop,
                from: stream.remote)
        else { return channel.close(promise: nil) }
        handler.begin(on: stream.named(transport))
    }

    /// Counts a connection until it closes. Returns false if that exceeds the limit.
    private func admitPeer(_ channel: any Channel) -> Bool {
        channel.closeFuture.whenComplete { _ in self.open.subtract(1, ordering: .relaxed) }
        return open.add(1, ordering: .relaxed).newValue - trusted.load(ordering: .relaxed) <= limit
    }

    private func admitBrowser(_ channel: any Channel) -> Bool {
        channel.closeFuture.whenComplete { _ in self.openBrowsers.subtract(1, ordering: .relaxed) }
        return openBrowsers.add(1, ordering: .relaxed).newValue <= browserLimit
    }

    private func nextID() -> ConnectionID { ConnectionID(accepted: accepted.add(1, ordering: .relaxed).newValue) }

    private func makeHandler(
        _ id: ConnectionID, _ role: ConnectionHandler.Role, on loop: any EventLoop, from remote: Endpoint
    ) -> ConnectionHandler? {
        guard let driver = driver.withLock({ $0 }) else { return nil }
        let handler = ConnectionHandler(id: id, role: role, on: loop, setup: driver.setup, owner: driver)
        driver.accepted(handler, from: remote)
        return handler
    }
}
