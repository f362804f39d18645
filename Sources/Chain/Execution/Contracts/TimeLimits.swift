package import StarlingBlocks

extension RecoveredTransaction {
    /// The highest gas limit that keeps execution within a few seconds without a timer: about one block of a public
    /// network.
    package static let maxBoundingGas: UInt64 = 60_000_000

    /// Whether the gas limit is too high to end an infinite loop soon, as is common on free-gas networks. Such a
    /// transaction needs an additional limit.
    package var mayRunLong: Bool { transaction.gasLimit > Self.maxBoundingGas }
}

extension Block {
    /// Whether neither the block's gas limit nor those of its transactions bound its execution.
    package var mayRunLong: Bool {
        let bound = RecoveredTransaction.maxBoundingGas
        return header.gasLimit > bound && transactions.reduce(0) { $0 + min($1.gasLimit, bound + 1) } > bound
    }
}

/// The time for executing one imported block. The state carries it, so that it reaches the EVM through any wrapper.
package struct ImportDeadline: Sendable {
    private let time: Duration
    private let isCancelled: (@Sendable () -> Bool)?
    private var isOver: (@Sendable () -> Bool)?

    /// - Parameter isCancelled: ends the execution before `time` has passed.
    package init(_ time: Duration, isCancelled: (@Sendable () -> Bool)? = nil) {
        self.time = time
        self.isCancelled = isCancelled
    }

    /// Returns whether the time has run out, as a closure. The first call starts the EVM's timer; without one, the result is nil.
    package mutating func check(timedBy evm: EVMExecutor?) -> (@Sendable () -> Bool)? {
        if isOver == nil, let timer = evm?.timer {
            // Every result comes from a timer, because a recording has those.
            isOver = { [isCancelled, isLate = timer(time)] in isCancelled?() == true ? timer(.zero)() : isLate() }
        }
        return isOver
    }
}

extension ExecutionError {
    static let cancelled: ExecutionError = .executorFailed("the execution was cancelled")
    static let uninterruptible: ExecutionError =
        .refused("MODEXP operands too long: one byte of the exponent may cost at most 100 million gas in a call")
    /// A transaction was abandoned while a block was being built.
    package static let timedOut: ExecutionError = .refused("it runs longer than the time limit for building a block")
    package static let blockTimeOver: ExecutionError = .refused("the time limit for building the block has passed")

    /// Whether a time limit has caused the error.
    package var isTimeLimit: Bool {
        if case .inTransaction(_, let error) = self {
            error.isTimeLimit
        } else {
            self == .timedOut || self == .blockTimeOver
        }
    }
}
