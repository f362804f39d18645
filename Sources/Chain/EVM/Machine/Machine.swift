/// Runs messages: the Ethereum Virtual Machine.
package struct Machine {
    package var environment: Environment
    /// What all messages of the transaction have changed.
    package let journal: Journal
    package var tracer: (any Tracer)?
    /// Polled at each call, and after about 100,000 gas, also within precompiles. Once it returns true, the run throws `cancelled`.
    package var isOver: (() -> Bool)?
    /// The gas that a message may use before `isOver` is polled.
    package var guaranteedGas: UInt64 = 0
    /// The run throws `cancelled` instead of computing a precompile that costs more. For callers that can't wait for the next poll.
    package var maxPrecompileGas: UInt64 = .max

    package init(_ environment: Environment, _ journal: Journal) {
        self.environment = environment
        self.journal = journal
    }

    /// Runs a message with all the calls that it makes.
    ///
    /// The caller has raised the sender's nonce, bought the gas, and warmed what the transaction's access list names.
    package func run(_ message: Message) throws(Interruption) -> Outcome {
        let interpreter = Interpreter(self)
        return try interpreter.run(message)
    }
}
