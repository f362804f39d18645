/// The message counts of one capability over all peers since the node started.
public struct CapabilityMetrics: Sendable, Hashable {
    /// Messages received, malformed ones included.
    public var messagesReceived: UInt64 = 0
    /// Payload bytes received, after decompression, without framing.
    public var bytesReceived: UInt64 = 0
    /// Messages sent, counted once for each receiver.
    public var messagesSent: UInt64 = 0
    /// Payload bytes sent, before compression, counted once for each receiver.
    public var bytesSent: UInt64 = 0
    /// Messages that failed to decode. Each one closed a connection.
    public var malformed: UInt64 = 0

    /// Creates metrics with all counters at zero.
    public init() {}

    /// Counts a message that is sent to one peer.
    public mutating func sent(_ message: OutboundMessage) {
        messagesSent &+= 1
        bytesSent &+= UInt64(message.byteCount)
    }
}
