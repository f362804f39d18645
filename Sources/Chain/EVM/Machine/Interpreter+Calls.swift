import StarlingBlocks
import StarlingPrimitives

extension Interpreter {
    /// Starts the top-level call or creation.
    func begin(_ message: Message) throws(Stop) {
        let input = MemoryRange(count: message.input.count)
        guard memory.reserve(input.count, used: 0) else { throw .interrupted(.cancelled) }
        message.input.withUnsafeBytes { memory.start.copyMemory(from: $0) }
        var call = Call(
            caller: message.caller, payer: journal.accountIndex(of: message.caller), value: message.value, input: input)
        let stateGas = StateGas(message.stateGas)
        guard let recipient = message.recipient else {
            call.kind = .create
            let nonce = try journal.load(call.payer).pointee.current.nonce
            call.address = Address(ofContractBy: message.caller, nonce: nonce &- 1)
            call.account = journal.accountIndex(of: call.address)
            return try beginCreation(call, gas: message.gas, stateGas)
        }
        (call.address, call.codeAddress) = (recipient, recipient)
        call.account = journal.accountIndex(of: recipient)
        call.codeAccount = call.account
        if fork >= .prague, let target = try journal.code(call.account).delegation { journal.warm(target) }
        try begin(call, gas: message.gas, stateGas)
    }

    /// CALL, CALLCODE, DELEGATECALL and STATICCALL.
    func call(_ kind: TracedFrame.Kind, _ frame: FramePointer) throws(Stop) {
        let (requested, target) = (frame.pop(), Address(frame.pop()))
        let value = kind == .call || kind == .callCode ? frame.pop() : .zero
        let (input, output) = ((frame.pop(), frame.pop()), (frame.pop(), frame.pop()))
        if kind == .call, !value.isZero { try frame.requireWritable() }

        let index = journal.accountIndex(of: target)
        try chargeAccountAccess(index, frame)
        if !value.isZero { try frame.charge(costs.callValue) }
        let current = frame.pointee.call
        var call = Call(
            kind: kind, caller: current.address, payer: current.account, address: target, account: index,
            codeAddress: target,
            codeAccount: index, value: value,
            isStatic: current.isStatic || kind == .staticCall, input: try expand(frame, input.0, input.1),
            output: try expand(frame, output.0, output.1))
        if kind == .callCode || kind == .delegateCall {
            (call.address, call.account) = (current.address, current.account)
        }
        if kind == .delegateCall {
            call.caller = current.caller
            call.value = current.value
        }
        try chargeDelegationAccess(index, frame)
        if kind == .call { call.hasPaidForAccount = try chargeNewAccount(index, value, frame) }

        var gas = frame.pointee.registers.gas
        if fork >= .tangerineWhistle {
            gas = min(gas - gas / 64, requested.uint64 ?? .max)  // EIP-150
        } else {
            guard let requested = requested.uint64, requested <= gas else { throw .halted(.outOfGas) }
            gas = requested
        }
        frame.pointee.registers.gas -= gas
        traceCost(of: frame)
        try begin(
            call, gas: value.isZero ? gas : gas &+ 2300, StateGas(frame.pointee.stateGas.left))
    }

    /// Charges for access to the callee's delegation target (EIP-7702).
    private func chargeDelegationAccess(_ index: Int, _ frame: FramePointer) throws(Stop) {
        guard fork >= .prague, let target = try journal.code(index).delegation else { return }
        let delegate = journal.accountIndex(of: target)
        try frame.charge(journal.warm(delegate) ? costs.warmDelegation + costs.coldAccount : costs.warmDelegation)
        // The target enters the block access list even if the call doesn't start (EIP-7928).
        if fork >= .amsterdam { _ = try journal.load(delegate) }
    }

    /// Charges for a new account, if the call creates one.
    ///
    /// - Returns: whether the charge was in state gas.
    private func chargeNewAccount(_ index: Int, _ value: UInt256, _ frame: FramePointer) throws(Stop) -> Bool {
        guard fork < .spuriousDragon || !value.isZero else { return false }
        let account = try journal.load(index)
        guard fork < .spuriousDragon ? !account.pointee.flags.contains(.exists) : account.pointee.current.isEmpty else {
            return false
        }
        guard fork >= .amsterdam else {
            try frame.charge(costs.newAccount)
            return false
        }
        try frame.chargeState(costs.state.account)
        return true
    }

    /// Starts a call whose gas is already charged. It completes immediately if there is no bytecode to run.
    private func begin(_ call: Call, gas: UInt64, _ stateGas: StateGas) throws(Stop) {
        traceEntry(of: call, gas: gas, stateGas)
        returnData.clear()
        let movesValue = !call.value.isZero && call.kind != .delegateCall
        if let halt = try precheck(call, movesValue) {
            return try finish(call, FrameResult(.halted(halt), gas: gas, limit: gas, stateGas))
        }
        let checkpoint = journal.checkpoint()
        let precompile = precompile(at: call.codeAddress)
        switch call.kind {
        case .call:
            if fork >= .spuriousDragon, !movesValue, precompile == nil {
                // A zero-value call to a nonexistent account doesn't create it (EIP-161).
                guard try journal.load(call.account).pointee.flags.contains(.exists) else {
                    return try finish(call, FrameResult(.returned, gas: gas, limit: gas, stateGas))
                }
            }
            try transfer(call.value, from: call.payer, to: call.account)
        case .staticCall: try journal.touch(call.account)
        default: break
        }
        if let precompile { return try run(precompile, call, gas, stateGas, checkpoint) }
        let code = try resolvedCode(call.codeAccount)
        guard code.count > 0 else { return try finish(call, FrameResult(.returned, gas: gas, limit: gas, stateGas)) }
        try push(call, code, gas: gas, stateGas, checkpoint: checkpoint)
    }

    /// Checks the call depth and the balance. Returns the failure, if any, which consumes none of the callee's gas.
    func precheck(_ call: Call, _ movesValue: Bool) throws(Stop) -> Halt? {
        if depth > 1024 { return .callDepth }
        guard movesValue else { return nil }
        let balance = try journal.load(call.payer).pointee.current.balance
        return balance < call.value ? .insufficientBalance : nil
    }

    /// Returns an account's code, following its delegation (EIP-7702).
    private func resolvedCode(_ index: Int) throws(Stop) -> ContractCode {
        let code = try journal.code(index)
        guard fork >= .prague, let target = code.delegation else { return code }
        let delegate: ContractCode = try journal.code(journal.accountIndex(of: target))
        // In a simulation, a precompile's account can still have the code of an earlier block's override.
        return environment.movedPrecompiles[target].map { $0 != .zero } == true ? .empty : delegate
    }

    private func precompile(at address: Address) -> Precompile? {
        if !environment.movedPrecompiles.isEmpty {
            if let original = environment.movedPrecompiles[address] {
                return original == .zero ? nil : Precompile.at(original, fork)
            }
        }
        // Precompiles have low addresses, so other calls skip the lookup.
        let limbs = UInt256(address).limbs
        return limbs.1 | limbs.2 == 0 && limbs.0 < 0x10000 ? Precompile.at(address, fork) : nil
    }

    private func run(
        _ precompile: Precompile, _ call: Call, _ gas: UInt64, _ stateGas: StateGas, _ checkpoint: Int
    ) throws(Stop) {
        let input = memory[call.input]
        var result = FrameResult(.returned, gas: 0, limit: gas, stateGas)
        if let cost = precompile.gas(input), cost <= gas {
            guard cost <= maxPrecompileGas else { throw .interrupted(.cancelled) }
            // The precompile enters the block access list once its gas is covered (EIP-7928).
            if fork >= .amsterdam { _ = try journal.load(call.codeAccount) }
            let isCancellable = cost > Self.maxGasWithoutPolling && callersGas &+ (gas - cost) <= cancellableGas
            if let output = try output(of: precompile, input, cost: cost, isCancellable: isCancellable) {
                output.withUnsafeBytes { returnData.replace(with: $0) }
                result.gas = gas - cost
            } else {
                result.ending = .halted(.precompileFailed)
            }
        } else {
            result.ending = .halted(.outOfGas)
        }
        if result.ending != .returned { journal.roll(backTo: checkpoint) }
        try finish(call, result)
    }

    /// Returns nil for invalid input. That isn't cached: it consumes all gas of the call.
    private func output(
        of precompile: Precompile, _ input: UnsafeRawBufferPointer, cost: UInt64, isCancellable: Bool
    ) throws(Stop) -> [UInt8]? {
        let key = precompileCache == nil ? nil : precompile.cacheKey(for: input, cost: cost, at: fork)
        if let key, let output = precompileCache?.output(for: key) { return output }
        let output = isCancellable ? try runInSteps(precompile, input) : precompile.run(input)
        if let key, let output { precompileCache?.insert(output, for: key) }
        return output
    }

    /// The maximum gas of a precompile that a cancellable run computes without polling.
    private static let maxGasWithoutPolling: UInt64 = 2_000_000

    @inline(never)
    private func runInSteps(_ precompile: Precompile, _ input: UnsafeRawBufferPointer) throws(Stop) -> [UInt8]? {
        guard let isOver, let run = precompile.runInSteps else { return precompile.run(input) }
        var isCancelled: Bool = false
        let output: [UInt8]?
        do throws(Interruption) {
            output = try run(input) {
                isCancelled = isCancelled || isOver()
                return isCancelled
            }
        } catch {
            throw .interrupted(error)
        }
        guard !isCancelled else { throw .interrupted(.cancelled) }
        return output
    }
}
