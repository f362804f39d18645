import NIOCore
import SansIO

/// What one connection that stays open holds in memory. `OpenConnections` hears of it, which closes the largest when all
/// together hold too much.
final class StreamLoad {
    private let channel: any Channel
    private let connections: OpenConnections
    let id: ConnectionCrowd.ID
    private var reportedBytes = 0

    /// The bytes of a message that isn't complete.
    var arrivingBytes = 0
    /// The bytes of messages without a response.
    var askedBytes = 0
    /// All bytes that the socket was given.
    var sentBytes = 0

    init(_ channel: any Channel, _ id: ConnectionCrowd.ID, in connections: OpenConnections) {
        (self.channel, self.id, self.connections) = (channel, id, connections)
    }

    /// The bytes that the socket hasn't accepted.
    var waitingBytes: Int { (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    /// The client has sent something, so that others have been quiet for longer.
    func clientSpoke() { report(force: true) }

    /// - Parameter force: whether to report it even if it is much the same.
    func report(force: Bool = false) {
        let bytes = arrivingBytes + askedBytes + waitingBytes
        guard force || abs(bytes - reportedBytes) >= 4096 || bytes == 0 && reportedBytes > 0 else { return }
        reportedBytes = bytes
        connections.update(id, ConnectionUse(activity: .conversing, since: RequestWatch.now, heldBytes: bytes))
    }
}

@available(*, unavailable)
extension StreamLoad: Sendable {}
