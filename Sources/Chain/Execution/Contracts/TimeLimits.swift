import Chain

extension RecoveredTransaction {
    /// The most gas that bounds the execution time by itself, to a few seconds: about a block of a public network.
    private static let maxBoundingGas: UInt64 = 60_000_000

    /// Whether the gas limit is too high to end an infinite loop soon, as is common on free-gas networks. Any execution of
    /// such a transaction that no block requires needs another limit.
    package var mayRunLong: Bool { transaction.gasLimit > Self.maxBoundingGas }
}

extension ExecutionError {
    static let cancelled: ExecutionError = .executorFailed("the execution was cancelled")
    static let uninterruptible: ExecutionError =
        .refused("MODEXP operands too long: one byte of the exponent may cost at most 100 million gas in a call")
    /// A transaction was abandoned while a block was being built.
    package static let timedOut: ExecutionError = .refused("it runs longer than the time limit for building a block")
}
