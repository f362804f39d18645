/// The limits on what one peer may send for one capability. Connections enforce them before any message is decoded.
public struct IngressLimits: Sendable, Hashable {
    /// The largest payload after decompression, in bytes. A larger one ends the connection before it is decompressed.
    public var maxMessageBytes: Int

    /// The payload bytes that may wait for the node. Above it, the connection stops reading until the node has taken
    /// them.
    public var maxBufferedBytes: Int

    /// The messages that may wait for the node. Above it, the connection stops reading.
    public var maxBufferedMessages: Int

    /// Creates custom per-peer limits. Sizes are payload bytes after decompression.
    public init(maxMessageBytes: Int, maxBufferedBytes: Int, maxBufferedMessages: Int) {
        self.maxMessageBytes = maxMessageBytes
        self.maxBufferedBytes = maxBufferedBytes
        self.maxBufferedMessages = maxBufferedMessages
    }

    /// 10 MiB per message, as in go-ethereum for `eth` and `snap`; 1 MiB or 256 messages buffered.
    ///
    /// A single message may be larger than the buffer; then it waits alone.
    public static let standard = IngressLimits(
        maxMessageBytes: 10 << 20, maxBufferedBytes: 1 << 20, maxBufferedMessages: 256)
}
