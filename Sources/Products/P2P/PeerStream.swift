public import StarlingMessaging
import Synchronization

/// A reliable, ordered, bidirectional byte stream to a peer, and the sequence of the chunks that the peer writes.
///
/// The sequence ends normally only after the peer's `finish`; any other end throws. Chunk boundaries aren't preserved.
/// One task may read while another writes. Releasing the last reference has the effect of `abort`.
///
/// Without a timeout, `write` and `finish` throw `timedOut` if the peer acknowledges nothing for 45 s. To limit the wait for the
/// peer's application too, set `MessageProtocol.streamIdleTimeout`.
public final class PeerStream: AsyncSequence, Sendable {
    /// An iterator that calls `read`.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let stream: PeerStream

        /// Waits for the next chunk.
        public func next() async throws(MessageError) -> [UInt8]? { try await stream.read() }
    }

    private let node: P2PNode
    private let handle: StreamHandle
    /// The rest of the last batch, in reverse order. Batches save thread hops.
    private let buffered: Mutex<[[UInt8]]> = Mutex([])

    init(_ handle: StreamHandle, of node: P2PNode) {
        self.handle = handle
        self.node = node
    }

    deinit {
        Task { [node, handle] in
            _ = try? await node.perform(.stream(handle, .close(reason: "the stream was released before its end")))
        }
    }

    /// The other end of the stream.
    public var peer: RemotePeer { RemotePeer(handle.peer, of: node) }

    /// Returns an iterator over the unread chunks.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(stream: self) }

    /// Returns the next chunk, which is never empty, or nil once the peer has finished and everything has been read.
    ///
    /// - Throws: `rejected` if the peer has aborted the stream, `disconnected`, or `streamClosed`. After `timedOut` or
    ///   `cancelled`, the stream is still usable.
    public func read(timeout: Duration? = nil) async throws(MessageError) -> [UInt8]? {
        if let chunk = buffered.withLock({ $0.popLast() }) { return chunk }
        let chunks = try await node.perform(.stream(handle, .read, timeout: timeout?.clampedTimeout)).chunks
        return buffered.withLock { buffered in
            buffered.insert(contentsOf: chunks.reversed(), at: 0)
            return buffered.popLast()
        }
    }

    /// Writes any number of bytes. The call waits while the link is busy, or while the peer has 2 MiB unread.
    ///
    /// A write that is cancelled or times out aborts the stream, because the peer may have received a part of it.
    public func write(_ bytes: some Sequence<UInt8>, timeout: Duration? = nil) async throws(MessageError) {
        try await send(.write(Array(bytes)), timeout: timeout)
    }

    /// Ends this node's direction after the bytes written so far. The peer can continue to write.
    ///
    /// Returning doesn't prove delivery. To confirm it, let the peer finish in turn, and read to the end.
    public func finish() async throws(MessageError) { try await send(.finish, timeout: nil) }

    /// Ends both directions, and discards unread bytes. The peer's writes throw `MessageError.rejected` with the first
    /// 1,024 bytes of `reason`, and so does its last read unless this node has finished.
    public func abort(_ reason: String = "the stream was aborted") async {
        buffered.withLock { $0 = [] }
        // In a new task, because a cancelled one can't start an operation.
        await Task { _ = try? await node.perform(.stream(handle, .close(reason: reason))) }.value
    }

    private func send(_ operation: StreamOperation, timeout: Duration?) async throws(MessageError) {
        do {
            try await node.perform(.stream(handle, operation, timeout: timeout?.clampedTimeout))
        } catch {
            if error == .cancelled { await abort("a write was cancelled or timed out") }
            throw error
        }
    }
}
