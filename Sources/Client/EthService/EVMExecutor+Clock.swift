package import Execution

extension EVMExecutor {
    /// The EVM of a node in real time: it looks at the clock while it makes a block, so that the block comes in time.
    package static let timed = {
        var executor = EVMExecutor()
        executor.timer = { time in
            let end = ContinuousClock.now + time
            return { ContinuousClock.now >= end }
        }
        return executor
    }()
}
