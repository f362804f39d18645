/// An executor that runs some transactions itself, and passes the others to a `ContractExecutor`.
///
/// It has no `underlyingEVM`, because the EVM would compute wrong results for the transactions that it runs itself.
package protocol CompositeExecutor: BlockExecutor {
    /// The executor for all other transactions.
    var contracts: any ContractExecutor { get }
}

extension BlockExecutor {
    /// The built-in EVM, if it runs this executor's contracts. Unlike `underlyingEVM`, it may not run all transactions.
    package var contractEVM: EVMExecutor? { underlyingEVM ?? (self as? any CompositeExecutor)?.contracts.contractEVM }
}
