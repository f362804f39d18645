/// Runs the independent iterations of a loop, possibly on several threads.
///
/// Protocol code has no threads, so a runtime provides them by binding `current` around a job. Results are the same
/// with or without threads.
@usableFromInline
package struct ParallelLoop: Sendable {
    /// Calls the body once with each index below the count, and returns when all calls have returned.
    @usableFromInline
    package typealias Scheduler = @Sendable (_ count: Int, _ body: @Sendable (Int) -> Void) -> Void

    /// Starts copies of `work` on at most `maxThreads` other threads, possibly on none, and returns at once.
    package typealias Launcher = @Sendable (_ maxThreads: Int, _ work: @escaping @Sendable () -> Void) -> Void

    /// Serial unless a runtime has bound it.
    package static let current: TaskLocal<ParallelLoop> = TaskLocal(
        wrappedValue: ParallelLoop { count, body in (0..<count).forEach(body) })

    @usableFromInline let scheduler: Scheduler
    /// Used by `BackgroundMap`.
    let background: Launcher

    package init(_ scheduler: @escaping Scheduler, background: @escaping Launcher = { _, _ in }) {
        (self.scheduler, self.background) = (scheduler, background)
    }

    /// Returns the result for each index below `count`, in order.
    ///
    /// - Parameter chunkSize: the number of iterations that is worth waking a thread for.
    @inlinable
    package func map<Value: Sendable>(count: Int, chunkSize: Int, _ transform: @Sendable (Int) -> Value) -> [Value] {
        guard count > chunkSize else { return (0..<count).map(transform) }
        return Array(unsafeUninitializedCapacity: count) { buffer, initialized in
            // Each element is written by exactly one iteration.
            nonisolated(unsafe) let results: UnsafeMutableBufferPointer<Value> = buffer
            scheduler((count + chunkSize - 1) / chunkSize) { chunk in
                for index in chunk * chunkSize..<min(count, (chunk + 1) * chunkSize) {
                    results.initializeElement(at: index, to: transform(index))
                }
            }
            initialized = count
        }
    }
}
