import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

/// A system call: a contract call that the protocol makes outside of any transaction. Its gas is free.
struct SystemCall {
    /// EIP-4788.
    private static let gas: UInt64 = 30_000_000

    private var message: Message
    private let context: BlockContext
    private let environment: Environment

    init(_ contract: Address, _ input: [UInt8], in context: BlockContext, config: ChainConfig) {
        message = Message(from: SystemContracts.caller, to: contract, input: input, gas: Self.gas)
        self.context = context
        var environment = Environment(context, config)
        environment.origin = SystemContracts.caller
        self.environment = environment
        if environment.fork >= .amsterdam { message.stateGas = GasBudget.systemCall }
    }

    /// Executes the call without changing `state`.
    func run(on state: inout WorldState, until isCancelled: (() -> Bool)?) throws(ExecutionError) -> TransactionEffect {
        try StateLoan.with(&state, in: context) { (source) throws(Interruption) in
            let journal = Journal(source, at: environment.fork)
            if let contract = message.recipient { journal.warm(contract) }
            for address in Precompile.addresses(at: environment.fork) { journal.warm(address) }
            var machine: Machine = Machine(environment, journal)
            machine.isOver = isCancelled
            let outcome = try machine.run(message)
            return TransactionEffect(
                ending: outcome.ending, output: outcome.output,
                gasUsed: message.gas - min(outcome.gasLeft, message.gas),
                logs: journal.logs,
                // The system address belongs in the access list only if the call changed it (EIP-7928).
                records: journal.finish().filter { $0.address != SystemContracts.caller || $0.current != $0.original })
        }
    }
}
