import NIOCore

/// The received bytes of a stream that the channel hasn't read. The flow control window bounds them.
final class StreamInput {
    private var buffer: ByteBuffer?
    /// The size of the last batch, which predicts that of the next and so saves reallocations.
    private var expectedCount: Int = 0
    private var isDiscarding: Bool = false
    /// Whether the peer has ended the stream. Bytes may still be buffered.
    private(set) var hasEnded: Bool = false

    var isEmpty: Bool { buffer == nil }

    func append(_ bytes: UnsafeRawBufferPointer) {
        guard !isDiscarding, !hasEnded, !bytes.isEmpty else { return }
        if buffer == nil { buffer = ByteBufferAllocator().buffer(capacity: max(expectedCount, bytes.count)) }
        buffer?.writeBytes(bytes)
    }

    func end() { hasEnded = true }

    func take() -> ByteBuffer? {
        if let buffer { expectedCount = buffer.readableBytes }
        return buffer.take()
    }

    /// Drops the buffered bytes and all later ones.
    func discard() { (buffer, isDiscarding) = (nil, true) }
}
