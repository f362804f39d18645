import Synchronization

/// Counters of a node's sockets and jobs since its start.
public struct Traffic: Sendable, Hashable {
    /// Bytes received over TCP, including encryption and framing.
    public var bytesReceived: UInt64 = 0
    /// Bytes sent over TCP, including encryption and framing.
    public var bytesSent: UInt64 = 0
    /// Datagrams received.
    public var datagramsReceived: UInt64 = 0
    /// Datagrams sent.
    public var datagramsSent: UInt64 = 0
    /// Datagrams that were not sent, because the socket's buffer was full or the address is unusable.
    public var datagramsDropped: UInt64 = 0
    /// Connections accepted.
    public var connectionsAccepted: UInt64 = 0
    /// Connections dialed, including failed ones.
    public var connectionsDialed: UInt64 = 0
    /// Dials that failed.
    public var dialsFailed: UInt64 = 0
    /// Jobs completed on worker threads.
    public var jobsCompleted: UInt64 = 0

    /// All counters zero.
    public init() {}
}

/// Counts the bytes of all connections of a node, from any event loop.
final class ByteCounters: Sendable {
    private let received = Atomic<UInt64>(0)
    private let sent = Atomic<UInt64>(0)
    /// Bytes sent that are not messages of a capability, and that haven't been reported to the node yet.
    private let control = Atomic<Int>(0)

    func addReceived(_ bytes: Int) { received.wrappingAdd(UInt64(bytes), ordering: .relaxed) }

    func addSent(_ bytes: Int) { sent.wrappingAdd(UInt64(bytes), ordering: .relaxed) }

    func addControl(_ bytes: Int) { control.add(bytes, ordering: .relaxed) }

    func takeControlBytes() -> Int { control.exchange(0, ordering: .relaxed) }

    var receivedBytes: UInt64 { received.load(ordering: .relaxed) }

    var sentBytes: UInt64 { sent.load(ordering: .relaxed) }
}
