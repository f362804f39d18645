import DevP2P
import Logging
import NIOCore
import NodeCore
import Primitives
import Synchronization

/// Numbers accepted connections, and limits how many are open.
///
/// The peer book decides which of them may become peers; this limit protects against floods that the home loop couldn't
/// keep up with.
final class Acceptor: Sendable {
    private let driver = Mutex<NodeDriver?>(nil)
    private let accepted = Atomic<UInt64>(0)
    private let open = Atomic<Int>(0)
    private let limit: Int
    private let trusted: Atomic<Int> = Atomic(0)

    /// The maximum number of open connections that aren't peers: those in a handshake or about to be closed.
    private static let handshakes = 256

    init(maxPeers: Int) { limit = maxPeers + Self.handshakes }

    /// Raises the limit by the number of trusted nodes, which don't count towards the maximum number of peers.
    func setTrustedCount(_ count: Int) { trusted.store(count, ordering: .relaxed) }

    /// Passes further connections to the driver; nil refuses them all.
    func hand(to driver: NodeDriver?) { self.driver.withLock { $0 = driver } }

    /// Reports that the listener pauses for lack of file descriptors.
    func paused() { driver.withLock { $0 }?.lackedDescriptors() }

    /// Makes the handler of a new connection, on its event loop; nil refuses it.
    func accept(_ channel: any Channel, as role: ConnectionHandler.Role = .recipient) -> ConnectionHandler? {
        guard let driver = driver.withLock({ $0 }), let remote = channel.remoteAddress.flatMap({ Endpoint($0) }) else {
            return nil
        }
        let count = open.add(1, ordering: .relaxed).newValue
        channel.closeFuture.whenComplete { _ in self.open.subtract(1, ordering: .relaxed) }
        guard count - trusted.load(ordering: .relaxed) <= limit else { return nil }
        let number = accepted.add(1, ordering: .relaxed).newValue
        let handler = ConnectionHandler(
            id: ConnectionID(accepted: number), role: role, on: channel.eventLoop, setup: driver.setup,
            owner: driver)
        driver.accepted(handler, from: remote)
        return handler
    }
}
