import NIOCore

/// The memory use of one persistent connection.
///
/// It is reported to `OpenConnections`, which evicts the largest connection when the total exceeds its limit.
final class StreamLoad {
    private let channel: any Channel
    private let connections: OpenConnections
    let id: ConnectionCrowd.ID
    private var reportedBytes = 0

    /// The bytes of a partly received message.
    var arrivingBytes = 0
    /// The bytes of unanswered messages.
    var askedBytes = 0
    /// The total bytes written to the channel, including those that the socket hasn't accepted yet.
    var sentBytes = 0

    init(_ channel: any Channel, _ id: ConnectionCrowd.ID, in connections: OpenConnections) {
        (self.channel, self.id, self.connections) = (channel, id, connections)
    }

    /// The bytes that the socket hasn't accepted.
    var waitingBytes: Int { (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    /// Records activity of the client, so that connections that have been idle for longer are evicted first.
    func clientSpoke() { report(force: true) }

    /// Reports the memory use if it has changed by at least 4 KiB or dropped to zero, or if `force` is true.
    func report(force: Bool = false) {
        let bytes = arrivingBytes + askedBytes + waitingBytes
        guard force || abs(bytes - reportedBytes) >= 4096 || bytes == 0 && reportedBytes > 0 else { return }
        reportedBytes = bytes
        connections.update(id, ConnectionUse(activity: .conversing, since: RequestWatch.now, heldBytes: bytes))
    }
}

@available(*, unavailable)
extension StreamLoad: Sendable {}
