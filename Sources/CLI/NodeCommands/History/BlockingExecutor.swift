import Dispatch

/// Runs tasks that block on the disk or hash large files, so that they don't occupy the few threads of Swift's shared pool.
final class BlockingExecutor: TaskExecutor {
    static let shared: BlockingExecutor = BlockingExecutor()

    private let queue: DispatchQueue = DispatchQueue(label: "starling.history")

    func enqueue(_ job: consuming ExecutorJob) {
        let job: UnownedJob = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
