package import StarlingExecution

/// A tracer that produces a JSON result for one transaction.
package protocol ResultTracer: BudgetedTracer {
    /// Called before the transaction is executed, with its pre-state.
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
