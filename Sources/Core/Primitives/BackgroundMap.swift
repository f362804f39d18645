import Synchronization

/// A lazy parallel map: background threads compute the results while the caller continues.
///
/// If no thread has started on a result, the thread that reads it computes it. So every result is computed at most once, and the
/// results don't depend on whether any background thread runs.
package final class BackgroundMap<Value: Sendable>: Sendable {
    private final class Chunk: Sendable {
        /// Locked while the values are being computed.
        let values: Mutex<[Value]?> = Mutex(nil)
    }

    private let count: Int
    private let chunkSize: Int
    private let transform: @Sendable (Int) -> Value
    private let chunks: [Chunk]
    /// The first chunk that no background thread has taken.
    private let cursor: Atomic<Int> = Atomic(0)

    /// Starts computing `transform` for each index below `count`, in ascending order.
    ///
    /// - Parameters:
    ///   - chunkSize: the number of results that a thread computes at a time.
    ///   - isLarge: whether the work is worth waking another thread for.
    package init(count: Int, chunkSize: Int, isLarge: Bool, _ transform: @escaping @Sendable (Int) -> Value) {
        (self.count, self.chunkSize, self.transform) = (count, chunkSize, transform)
        chunks = stride(from: 0, to: count, by: chunkSize).map { _ in Chunk() }
        if isLarge { ParallelLoop.current.get().background(chunks.count) { while self.computeNext() {} } }
    }

    /// The result for an index. While another thread computes it, this one computes later results instead of waiting.
    package subscript(index: Int) -> Value {
        let (chunk, offset): (Int, Int) = index.quotientAndRemainder(dividingBy: chunkSize)
        repeat {
            if let values = chunks[chunk].values.withLockIfAvailable({ fill(&$0, chunk) }) { return values[offset] }
        } while computeNext()
        return chunks[chunk].values.withLock { fill(&$0, chunk) }[offset]
    }

    /// Stops the background threads after their current chunks. Results can still be read.
    package func cancel() { cursor.store(chunks.count, ordering: .relaxed) }

    /// Claims the next chunk, and computes it unless a reader is already doing so. Returns false if no chunk is left.
    private func computeNext() -> Bool {
        let chunk: Int = cursor.add(1, ordering: .relaxed).oldValue
        guard chunk < chunks.count else { return false }
        _ = chunks[chunk].values.withLockIfAvailable { fill(&$0, chunk) }
        return true
    }

    private func fill(_ values: inout [Value]?, _ chunk: Int) -> [Value] {
        let filled: [Value] = values ?? (chunk * chunkSize..<min(count, (chunk + 1) * chunkSize)).map(transform)
        values = filled
        return filled
    }
}
