import StarlingPrimitives

/// The status and remaining gas of a completed call or creation.
struct FrameResult {
    var ending: Outcome.Ending
    var gas: UInt64
    /// The gas at entry.
    var limit: UInt64
    var stateGas: StateGas

    init(_ ending: Outcome.Ending, gas: UInt64, limit: UInt64, _ stateGas: StateGas) {
        self.ending = ending
        self.gas = gas
        self.limit = limit
        self.stateGas = stateGas
    }
}

extension Interpreter {
    /// Exits the current frame with the given output.
    func end(_ ending: Outcome.Ending, _ output: UnsafeRawBufferPointer) throws(Stop) {
        traceCost(of: frame)
        returnData.replace(with: output)
        try end(ending)
    }

    /// Exits the current frame. Its output is `returnData`, except after an exceptional halt.
    func end(_ ending: Outcome.Ending) throws(Stop) {
        let frame = frame
        let call = frame.pointee.call
        var result = FrameResult(
            ending, gas: frame.pointee.registers.gas, limit: frame.pointee.gasLimit, frame.pointee.stateGas)
        if call.isCreation, ending == .returned { try depositCode(call, &result) }
        if result.ending != .returned {
            journal.roll(backTo: frame.pointee.checkpoint)
            result.stateGas.undo(to: &result.gas)
        }
        if case .halted = result.ending {
            result.gas = 0
            returnData.clear()
        }
        pop()
        try finish(call, result)
    }

    /// Passes the result of a call or creation to the calling frame, or stores it as the outcome of the top-level
    /// message.
    func finish(_ call: Call, _ result: FrameResult) throws(Stop) {
        let hasSucceeded = result.ending == .returned
        if depth == 0 || tracer != nil {
            var outcome = Outcome(result.ending, output: [UInt8](returnData.bytes), gasLeft: result.gas)
            outcome.stateGas = result.stateGas
            if call.isCreation { outcome.created = call.address }
            tracer?.left(outcome, gasUsed: result.limit - min(result.gas, result.limit))
            if depth == 0 { return self.outcome = outcome }
        }
        let frame = frame
        frame.pointee.registers.gas &+= result.gas
        frame.pointee.stateGas.absorb(result.stateGas)
        if hasSucceeded, !environment.isAmsterdamDraft {
            frame.pointee.stateGas.repaySpill(to: &frame.pointee.registers.gas)
        }
        if call.hasPaidForAccount, !hasSucceeded {
            frame.pointee.stateGas.refund(costs.state.account, to: &frame.pointee.registers.gas)
        }
        if call.isCreation {
            frame.push(hasSucceeded ? UInt256(call.address) : .zero)
            if hasSucceeded { returnData.clear() }
        } else {
            frame.push(UInt256(hasSucceeded))
            let count = min(call.output.count, returnData.count)
            let output = UnsafeRawBufferPointer(rebasing: returnData.bytes[..<count])
            (memory.start + call.output.start).copyMemory(from: output)
        }
    }
}
