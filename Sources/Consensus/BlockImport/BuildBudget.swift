import Execution

/// Divides the time for a new block so that transactions that never finish can't keep the others out.
///
/// The first transaction that times out has used the whole time limit. The others then get another half of it, and those that
/// may run long get a short attempt each, until a few of these have failed too.
struct BuildBudget {
    private static let maxShortTimeouts: Int = 8

    private let base: any BlockExecutor
    private let time: Duration
    /// The executor whose time limit ends the block.
    private(set) var executor: any BlockExecutor
    /// The transaction that had the whole time limit, and exceeded it.
    private(set) var timedOut: RecoveredTransaction?
    private var shortAttempts: (any BlockExecutor)?
    private var shortTimeouts: Int = 0

    /// - Parameter fillTime: `BlockDraft.maxExecutionTime`.
    init(_ base: any BlockExecutor, time: Duration, fillTime: Duration? = nil) {
        self.base = base
        self.time = time
        executor = base.forFirstAttempt(within: time, fillTime: min(time, fillTime ?? time))
    }

    /// Returns the executor for a transaction; nil if it has to wait for another block.
    mutating func executor(for transaction: RecoveredTransaction) -> (any BlockExecutor)? {
        guard timedOut != nil, transaction.mayRunLong else { return executor }
        guard shortTimeouts < Self.maxShortTimeouts else { return nil }
        // Together, the failed attempts take a quarter of the time limit.
        shortAttempts = shortAttempts ?? base.forNewBlock(within: time / (4 * Self.maxShortTimeouts))
        return shortAttempts
    }

    mutating func recordTimeout(of transaction: RecoveredTransaction) {
        if timedOut == nil {
            timedOut = transaction
            executor = base.forNewBlock(within: time / 2)
        } else {
            shortTimeouts += 1
            shortAttempts = nil
            // A single slow instruction can overrun an attempt by far, so the rest always gets new time.
            executor = base.forNewBlock(within: time / Self.maxShortTimeouts)
        }
    }
}
