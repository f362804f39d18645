import NIOCore
import NIOPosix

/// A task executor for one of the servers' event loops, so that a request starts and ends without a thread switch.
///
/// These loops are separate from the peers', so clients can't delay the node's networking.
package final class ServerLoop: TaskExecutor {
    /// Shared by all servers of the process, and never shut down, so a task can outlive its server.
    ///
    /// A loop does most of a short call's work, so a single one would leave a small machine's second core idle.
    static let group: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(
        numberOfThreads: min(4, max(2, System.coreCount / 2)))

    /// Whether the current thread is one of the servers' event loops.
    package static var isCurrent: Bool { group.makeIterator().contains { $0.inEventLoop } }

    private let loop: any EventLoop

    init(_ loop: any EventLoop) { self.loop = loop }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job: UnownedJob = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    /// Runs `body` on Swift's cooperative pool. Use it for any work that could hold up the loop's other connections.
    package static func leave<Value: Sendable, Failure: Error>(
        _ body: @Sendable () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        try await withTaskExecutorPreference(globalConcurrentExecutor, operation: body)
    }
}
