public import StarlingExecution

extension EVMExecutor {
    /// The EVM with limits of real time and memory, as `starling node` uses it. Without them, an infinite loop can halt a network
    /// whose gas limit is too high to end it.
    public static let timed: EVMExecutor = {
        var executor = EVMExecutor()
        executor.timer = { time in
            let limit = ExecutionLimit(time: time)
            return { limit.isExceeded }
        }
        return executor
    }()
}
