import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingPrimitives

/// Never finishes a call to `contract` until it is released; others end at once.
final class StuckExecutor: ContractExecutor {
    static let contract = Address([UInt8](repeating: 0xbb, count: 20)) ?? .zero

    private let gate = DispatchSemaphore(value: 0)

    /// Ends all calls, running and later ones.
    func release() { gate.signal() }

    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        if transaction.transaction.to == Self.contract {
            gate.wait()
            gate.signal()
        }
        return TransactionResult(.returned([1]), gasUsed: 21_000)
    }
}
