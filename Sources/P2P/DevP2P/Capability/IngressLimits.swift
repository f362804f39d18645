/// The per-peer limits on a capability's inbound messages. Connections enforce them before decoding.
public struct IngressLimits: Sendable, Hashable {
    /// The largest payload after decompression, in bytes. A larger one ends the connection before it is decompressed.
    public var maxMessageBytes: Int

    /// The maximum payload bytes buffered for the node. Above it, the connection stops reading until the node has
    /// consumed them.
    public var maxBufferedBytes: Int

    /// The maximum number of messages buffered for the node. Above it, the connection stops reading.
    public var maxBufferedMessages: Int

    /// Creates custom per-peer limits. Sizes are payload bytes after decompression.
    public init(maxMessageBytes: Int, maxBufferedBytes: Int, maxBufferedMessages: Int) {
        self.maxMessageBytes = maxMessageBytes
        self.maxBufferedBytes = maxBufferedBytes
        self.maxBufferedMessages = maxBufferedMessages
    }

    /// 10 MiB per message, as in go-ethereum for `eth` and `snap`; 1 MiB or 256 messages buffered.
    ///
    /// A single message may exceed the buffer size; it is then the only one buffered.
    public static let standard = IngressLimits(
        maxMessageBytes: 10 << 20, maxBufferedBytes: 1 << 20, maxBufferedMessages: 256)
}
