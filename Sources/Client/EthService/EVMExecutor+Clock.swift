package import Execution

extension EVMExecutor {
    /// An executor that enforces real-time limits during block building, so that blocks are produced on time.
    package static let timed = {
        var executor = EVMExecutor()
        executor.timer = { time in
            let end = ContinuousClock.now + time
            return { ContinuousClock.now >= end }
        }
        return executor
    }()
}
