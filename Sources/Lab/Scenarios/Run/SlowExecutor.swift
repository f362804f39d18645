import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import Synchronization

/// The EVM of a simulated node on which contract creations take virtual time. The time limits of blocks apply to it.
struct SlowExecutor: BlockExecutor {
    private final class Meter: Sendable {
        let elapsed: Mutex<Duration> = Mutex(.zero)
    }

    private static let gasPerSecond: Double = 15_000_000

    private let meter: Meter
    private var executor: any BlockExecutor

    init() {
        let meter = Meter()
        var evm = EVMExecutor()
        evm.timer = { limit in
            let end = meter.elapsed.withLock { $0 } + limit
            return { meter.elapsed.withLock { $0 } >= end }
        }
        self.meter = meter
        executor = evm
    }

    /// The virtual time of all executions so far.
    var elapsed: Duration { meter.elapsed.withLock { $0 } }

    var limitsProposalTime: Bool { true }

    func forNewBlock(within time: Duration) -> any BlockExecutor {
        var limited = self
        limited.executor = executor.forNewBlock(within: time)
        return limited
    }

    func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor {
        var limited = self
        limited.executor = executor.forNewBlock(within: time, fillTime: fillTime)
        return limited
    }

    func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        let receipt = try executor.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        if transaction.transaction.to == nil {
            let seconds = Double(receipt.cumulativeGasUsed - gasUsed) / Self.gasPerSecond
            meter.elapsed.withLock { $0 += .seconds(seconds) }
        }
        return receipt
    }

    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try executor.callAsSystem(contract, input, on: &state, in: context, config: config)
    }

    func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        try executor.check(transaction, on: &state, in: context, config: config)
    }
}
