import EVM
package import Execution

/// A tracer that makes a JSON value of a transaction.
package protocol ResultTracer: BudgetedTracer {
    /// Called before the transaction, with the state as it is then.
    func begin(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError)

    /// Returns the text of the JSON value. Call it once, after the transaction. The text is incomplete if it exhausts the budget.
    func text(of result: TransactionResult) -> [UInt8]
}

extension ResultTracer {
    package func begin(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError) {}
}

extension Halt {
    /// Whether an instruction fails before it is executed, as go-ethereum has it. Only then traces show the error with the instruction.
    package var isBeforeExecution: Bool {
        switch self {
        case .outOfGas, .stackUnderflow, .stackOverflow, .writeProtection: true
        default: false
        }
    }
}
