import Dispatch
import Synchronization

/// Runs a task on a thread that waits for it. It needs no thread of the cooperative pool, all of which may be waiting.
final class BlockingExecutor: TaskExecutor {
    /// Nil once the thread has stopped waiting.
    private let jobs: Mutex<[UnownedJob]?> = Mutex([])
    private let wakeup: DispatchSemaphore = .init(value: 0)

    private final class Slot<Value: Sendable>: Sendable {
        let value: Mutex<Value?> = Mutex(nil)
    }

    static func run<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) -> Value {
        let executor = BlockingExecutor()
        let slot = Slot<Value>()
        Task.detached(executorPreference: executor) {
            let value = await work()
            slot.value.withLock { $0 = value }
            executor.wakeup.signal()
        }
        while true {
            executor.wakeup.wait()
            let value = slot.value.withLock { $0 }
            for job in executor.jobs.withLock({ exchange(&$0, with: value == nil ? [] : nil) }) ?? [] {
                job.runSynchronously(on: executor.asUnownedTaskExecutor())
            }
            if let value { return value }
        }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        if jobs.withLock({ $0?.append(job) != nil }) {
            wakeup.signal()
        } else {
            // An actor that the task has used may still schedule its other callers here.
            DispatchQueue.global().async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }
}
