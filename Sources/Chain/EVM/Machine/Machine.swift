package import StarlingPrimitives

/// The Ethereum Virtual Machine.
package struct Machine {
    package var environment: Environment
    /// The transaction's state changes.
    package let journal: Journal
    package var tracer: (any Tracer)?
    /// Polled at each call, and after about 100,000 gas, also within precompiles. Once it returns true, the run throws `cancelled`.
    package var isOver: (() -> Bool)?
    /// The gas that a message may use before `isOver` is polled.
    package var guaranteedGas: UInt64 = 0
    /// The run throws `cancelled` instead of executing a precompile that costs more. For callers that can't wait for
    /// the next poll.
    package var maxPrecompileGas: UInt64 = .max
    package var precompileCache: (any PrecompileCache)?

    package init(_ environment: Environment, _ journal: Journal) {
        self.environment = environment
        self.journal = journal
    }

    /// Executes a message, including its nested calls.
    ///
    /// The caller must already have incremented the sender's nonce, bought the gas, and warmed the access list.
    package func run(_ message: Message) throws(Interruption) -> Outcome {
        let interpreter = Interpreter(self)
        return try interpreter.run(message)
    }

    /// Reports a message that has used all of its gas before its first instruction to the tracer, as one failed frame.
    package func trace(unstarted message: Message, to callee: Address, gas: UInt64, _ outcome: Outcome) {
        guard let tracer else { return }
        message.input.withUnsafeBytes { input in
            tracer.entered(
                TracedFrame(
                    kind: message.recipient == nil ? .create : .call, depth: 0, from: message.caller, to: callee,
                    input: input, gas: gas, stateGas: outcome.stateGas.left, value: message.value))
        }
        tracer.left(outcome, gasUsed: gas)
    }
}
