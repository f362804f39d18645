import StarlingExecution

/// Divides the build time of a block so that non-terminating transactions can't keep the others out.
///
/// The first transaction that times out has used up the whole time limit. The remaining ones then get an extra half of
/// it. Those that may run long (`mayRunLong`) get one short attempt each, until `maxShortTimeouts` of them have timed
/// out too.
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
        executor = base.forNewBlock(within: time, fillTime: min(time, fillTime ?? time))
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
            // A single slow instruction can far overrun an attempt, so the remaining transactions get a new time limit.
            executor = base.forNewBlock(within: time / Self.maxShortTimeouts)
        }
    }
}
