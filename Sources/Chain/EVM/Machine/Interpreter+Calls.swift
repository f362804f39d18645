import Chain
import Primitives

extension Interpreter {
    /// Begins the message itself.
    func begin(_ message: Message) throws(Stop) {
        let input = MemoryRange(count: message.input.count)
        guard memory.reserve(input.count, used: 0) else { throw .interrupted(.cancelled) }
        message.input.withUnsafeBytes { memory.start.copyMemory(from: $0) }
        var call = Call(
            caller: message.caller, payer: journal.place(message.caller), value: message.value, input: input)
        let stateGas = StateGas(message.stateGas)
        guard let recipient = message.recipient else {
            call.kind = .create
            let nonce = try journal.load(call.payer).pointee.current.nonce
            call.address = Address(ofContractBy: message.caller, nonce: nonce &- 1)
            call.account = journal.place(call.address)
            return try beginCreation(call, gas: message.gas, stateGas)
        }
        (call.address, call.codeAddress) = (recipient, recipient)
        call.account = journal.place(recipient)
        call.codeAccount = call.account
        if fork >= .prague, let target = try journal.code(call.account).delegation { journal.warm(target) }
        try begin(call, gas: message.gas, stateGas)
    }

    /// CALL, CALLCODE, DELEGATECALL and STATICCALL.
    func call(_ kind: TracedFrame.Kind, _ frame: FramePointer) throws(Stop) {
        let (wanted, target) = (frame.pop(), Address(frame.pop()))
        let value = kind == .call || kind == .callCode ? frame.pop() : .zero
        let (input, output) = ((frame.pop(), frame.pop()), (frame.pop(), frame.pop()))
        if kind == .call, !value.isZero { try frame.requireWritable() }

        let place = journal.place(target)
        try payAccess(place, frame)
        if !value.isZero { try frame.charge(costs.callValue) }
        let own = frame.pointee.call
        var call = Call(
            kind: kind, caller: own.address, payer: own.account, address: target, account: place, codeAddress: target,
            codeAccount: place, value: value,
            isStatic: own.isStatic || kind == .staticCall, input: try expand(frame, input.0, input.1),
            output: try expand(frame, output.0, output.1))
        if kind == .callCode || kind == .delegateCall { (call.address, call.account) = (own.address, own.account) }
        if kind == .delegateCall {
            call.caller = own.caller
            call.value = own.value
        }
        try payDelegation(place, frame)
        if kind == .call { call.hasPaidForAccount = try payNewAccount(place, value, frame) }

        var gas = frame.pointee.registers.gas
        if fork >= .tangerineWhistle {
            gas = min(gas - gas / 64, wanted.uint64 ?? .max)  // EIP-150
        } else {
            guard let wanted = wanted.uint64, wanted <= gas else { throw .halted(.outOfGas) }
            gas = wanted
        }
        frame.pointee.registers.gas -= gas
        watchCost(of: frame)
        try begin(
            call, gas: value.isZero ? gas : gas &+ 2300, StateGas(frame.pointee.stateGas.left))
    }

    /// Takes the gas for access to the account whose code runs in place of the called one's (EIP-7702).
    private func payDelegation(_ place: Int, _ frame: FramePointer) throws(Stop) {
        guard fork >= .prague, let target = try journal.code(place).delegation else { return }
        let delegate = journal.place(target)
        try frame.charge(journal.warm(delegate) ? costs.warmDelegation + costs.coldAccount : costs.warmDelegation)
        // It counts as read, even if the call doesn't begin (EIP-7928).
        if fork >= .amsterdam { _ = try journal.load(delegate) }
    }

    /// Takes the gas for an account that the call brings into being.
    ///
    /// - Returns: whether it was paid in gas for the growth of the state.
    private func payNewAccount(_ place: Int, _ value: UInt256, _ frame: FramePointer) throws(Stop) -> Bool {
        guard fork < .spuriousDragon || !value.isZero else { return false }
        let account = try journal.load(place)
        guard fork < .spuriousDragon ? !account.pointee.marks.contains(.exists) : account.pointee.current.isEmpty else {
            return false
        }
        guard fork >= .amsterdam else {
            try frame.charge(costs.newAccount)
            return false
        }
        try frame.chargeState(costs.state.account)
        return true
    }

    /// Begins a call, whose gas is paid. It is over at once if no code runs.
    private func begin(_ call: Call, gas: UInt64, _ stateGas: StateGas) throws(Stop) {
        watchEntry(of: call, gas: gas)
        returnData.clear()
        let movesValue = !call.value.isZero && call.kind != .delegateCall
        if let halt = try obstacle(to: call, movesValue) {
            return try finish(call, Ended(.halted(halt), gas: gas, limit: gas, stateGas))
        }
        let checkpoint = journal.checkpoint()
        let precompile = precompile(at: call.codeAddress)
        switch call.kind {
        case .call:
            if fork >= .spuriousDragon, !movesValue, precompile == nil {
                // A call of nothing changes nothing (EIP-161).
                guard try journal.load(call.account).pointee.marks.contains(.exists) else {
                    return try finish(call, Ended(.returned, gas: gas, limit: gas, stateGas))
                }
            }
            try transfer(call.value, from: call.payer, to: call.account)
        case .staticCall: try journal.touch(call.account)
        default: break
        }
        if let precompile { return try run(precompile, call, gas, stateGas, checkpoint) }
        let code = try resolvedCode(call.codeAccount)
        guard code.count > 0 else { return try finish(call, Ended(.returned, gas: gas, limit: gas, stateGas)) }
        try push(call, code, gas: gas, stateGas, checkpoint: checkpoint)
    }

    /// Why a call or creation can't begin. It costs nothing then.
    func obstacle(to call: Call, _ movesValue: Bool) throws(Stop) -> Halt? {
        if depth > 1024 { return .callDepth }
        guard movesValue else { return nil }
        let balance = try journal.load(call.payer).pointee.current.balance
        return balance < call.value ? .insufficientBalance : nil
    }

    /// The code that runs for an account: its own, or that of the account that it delegates to (EIP-7702).
    private func resolvedCode(_ place: Int) throws(Stop) -> ContractCode {
        let code = try journal.code(place)
        guard fork >= .prague, let target = code.delegation else { return code }
        return try journal.code(journal.place(target))
    }

    private func precompile(at address: Address) -> Precompile? {
        if !environment.movedPrecompiles.isEmpty {
            if let original = environment.movedPrecompiles[address] {
                return original == .zero ? nil : Precompile.at(original, fork)
            }
        }
        // They have small addresses, so that other calls needn't look them up.
        let limbs = UInt256(address).limbs
        return limbs.1 | limbs.2 == 0 && limbs.0 < 0x10000 ? Precompile.at(address, fork) : nil
    }

    private func run(
        _ precompile: Precompile, _ call: Call, _ gas: UInt64, _ stateGas: StateGas, _ checkpoint: Int
    ) throws(Stop) {
        let input = memory[call.input]
        var ended = Ended(.returned, gas: 0, limit: gas, stateGas)
        if let cost = precompile.gas(input), cost <= gas {
            guard cost <= maxPrecompileGas else { throw .interrupted(.cancelled) }
            // It counts as read once it is paid (EIP-7928).
            if fork >= .amsterdam { _ = try journal.load(call.codeAccount) }
            let isCancellable = cost > Self.maxGasAtOnce && callersGas &+ (gas - cost) <= cancellableGas
            if let output = isCancellable ? try runInSteps(precompile, input) : precompile.run(input) {
                output.withUnsafeBytes { returnData.replace(with: $0) }
                ended.gas = gas - cost
            } else {
                ended.ending = .halted(.precompileFailed)
            }
        } else {
            ended.ending = .halted(.outOfGas)
        }
        if ended.ending != .returned { journal.roll(backTo: checkpoint) }
        try finish(call, ended)
    }

    /// The maximum gas of a precompile that a cancellable run computes without polling.
    private static let maxGasAtOnce: UInt64 = 2_000_000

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
