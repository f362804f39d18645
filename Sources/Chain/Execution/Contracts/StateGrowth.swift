import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

/// A transaction's remaining gas from Amsterdam on, split into execution gas and state gas, which pays for state growth
/// (EIP-8037).
struct GasBudget {
    /// EIP-8037: 1,530 gas for each byte; an account counts as 120 bytes, an authorization as 23.
    static let account: UInt64 = 120 * 1_530
    static let authorization: UInt64 = 23 * 1_530
    /// The state gas of a system call: 16 slots of 64 bytes.
    static let systemCall: UInt64 = 16 * 64 * 1_530
    /// EIP-2780 and EIP-8038.
    static let accountWrite: UInt64 = 9_000
    static let coldAccess: UInt64 = 3_000
    static let warmAccess: UInt64 = 100

    var execution: UInt64
    var state: StateGas

    /// - Parameter intrinsic: the intrinsic gas, which is already charged and counts toward `maxExecution` (EIP-7825).
    init(limit: UInt64, intrinsic: UInt64, maxExecution: UInt64) {
        let available = limit - min(intrinsic, limit)
        execution = min(available, maxExecution - min(intrinsic, maxExecution))
        state = StateGas(available - execution)
    }

    /// - Returns: false, without charging anything, if there isn't enough gas.
    mutating func charge(_ execution: UInt64 = 0, state: UInt64 = 0) -> Bool {
        guard execution <= self.execution else { return false }
        var rest = self.execution - execution
        guard self.state.charge(state, orFrom: &rest) else { return false }
        self.execution = rest
        return true
    }

    /// Handles an exceptional halt: refunds the state gas, and consumes all execution gas.
    mutating func halt() {
        state.undo(to: &execution)
        execution = 0
    }
}

extension TransactionRun {
    /// Runs a transaction's message under Amsterdam's rules, with a `GasBudget`.
    ///
    /// It first charges the state-dependent costs (EIP-2780): authorizations, a new recipient or contract account, and
    /// access to the recipient's delegate. If the gas doesn't cover them, the transaction fails with `outOfGas`.
    func runWithStateGas(_ machine: Machine, _ message: Message, nonce: UInt64) throws(Interruption) -> Outcome {
        let journal = machine.journal
        var budget = GasBudget(limit: gas.limit, intrinsic: gas.intrinsic, maxExecution: options.maxExecutionGas)
        let executionGas = budget.execution
        let checkpoint = journal.checkpoint()
        var hasPaid = try payAuthorizations(to: message.recipient, &budget, journal)
        if hasPaid {
            hasPaid =
                if let recipient = message.recipient {
                    try payRecipient(recipient, &budget, journal)
                } else {
                    try payContract(Address(ofContractBy: sender, nonce: nonce), &budget, journal)
                }
        }
        guard hasPaid else {
            journal.roll(backTo: checkpoint)
            budget.halt()
            var outcome = Outcome(.halted(.outOfGas), gasLeft: 0)
            outcome.stateGas = budget.state
            let callee = message.recipient ?? Address(ofContractBy: sender, nonce: nonce)
            machine.trace(unstarted: message, to: callee, gas: executionGas, outcome)
            return outcome
        }
        var message = message
        (message.gas, message.stateGas) = (budget.execution, budget.state.left)
        var outcome = try machine.run(message)
        budget.execution = outcome.gasLeft
        budget.state.absorb(outcome.stateGas)
        if outcome.ending != .returned, try hasPaidForAccount(message, outcome, journal) {
            budget.state.refund(GasBudget.account, to: &budget.execution)
        }
        if case .halted = outcome.ending { budget.execution = 0 }
        (outcome.gasLeft, outcome.stateGas) = (budget.execution, budget.state)
        return outcome
    }

    /// Whether a failed message was charged for a new account that doesn't exist now, so that the charge is refunded.
    private func hasPaidForAccount(
        _ message: Message, _ outcome: Outcome, _ journal: Journal
    ) throws(Interruption) -> Bool {
        guard let recipient = message.recipient ?? outcome.created else { return false }
        let isAbsent = try journal.account(recipient)?.isEmpty ?? true
        return isAbsent && (message.recipient == nil || !message.value.isZero)
    }

    private func payContract(
        _ address: Address, _ budget: inout GasBudget, _ journal: Journal
    ) throws(Interruption) -> Bool {
        guard try journal.account(address)?.isEmpty ?? true else { return true }
        return budget.charge(state: GasBudget.account)
    }

    private func payRecipient(
        _ recipient: Address, _ budget: inout GasBudget, _ journal: Journal
    ) throws(Interruption) -> Bool {
        if !transaction.value.isZero, try journal.account(recipient)?.isEmpty ?? true {
            guard budget.charge(state: GasBudget.account) else { return false }
        }
        guard let target = try journal.code(of: recipient).bytes.delegate else { return true }
        let isCold = journal.warm(target)
        guard budget.charge(isCold ? GasBudget.coldAccess : GasBudget.warmAccess) else { return false }
        _ = try journal.code(of: target)
        return true
    }

    /// Applies the authorizations (EIP-7702), and charges each for its writes. Returns false if the gas runs out.
    private func payAuthorizations(
        to recipient: Address?, _ budget: inout GasBudget, _ journal: Journal
    ) throws(Interruption) -> Bool {
        // Writing the sender's account is already paid for, and so is writing the recipient's if it receives value.
        var written: Set<Address> = [sender]
        if let recipient, !transaction.value.isZero { written.insert(recipient) }
        var delegated: Set<Address> = []
        for authorization in transaction.authorizations {
            guard let authority = try valid(authorization, on: journal) else { continue }
            let isDelegated = try journal.code(of: authority).bytes.isDelegation
            // An account that already has a delegation isn't charged state gas for it again.
            if isDelegated { delegated.insert(authority) }
            let execution = written.insert(authority).inserted ? GasBudget.accountWrite : 0
            var state = try journal.account(authority)?.isEmpty ?? true ? GasBudget.account : 0
            if !authorization.address.isZero, delegated.insert(authority).inserted {
                state += GasBudget.authorization
            }
            guard budget.charge(execution, state: state) else { return false }
            try apply(authorization, of: authority, on: journal)
        }
        return true
    }
}
