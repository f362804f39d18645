import Primitives

/// What is left when a call or creation is over.
struct Ended {
    var ending: Outcome.Ending
    var gas: UInt64
    /// The gas that it had.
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
    /// Ends the running frame, with its output.
    func end(_ ending: Outcome.Ending, _ output: UnsafeRawBufferPointer) throws(Stop) {
        watchCost(of: frame)
        returnData.replace(with: output)
        try end(ending)
    }

    /// Ends the running frame, whose output is `returnData` unless it was halted.
    func end(_ ending: Outcome.Ending) throws(Stop) {
        let frame = frame
        let call = frame.pointee.call
        var ended = Ended(
            ending, gas: frame.pointee.registers.gas, limit: frame.pointee.gasLimit, frame.pointee.stateGas)
        if call.isCreation, ending == .returned { try store(call, &ended) }
        if ended.ending != .returned {
            journal.roll(backTo: frame.pointee.checkpoint)
            ended.stateGas.undo(to: &ended.gas)
        }
        if case .halted = ended.ending {
            ended.gas = 0
            returnData.clear()
        }
        pop()
        try finish(call, ended)
    }

    /// Hands the result of a call or creation to the frame that made it, or to whoever sent the message.
    func finish(_ call: Call, _ ended: Ended) throws(Stop) {
        let hasSucceeded = ended.ending == .returned
        if depth == 0 || tracer != nil {
            var outcome = Outcome(ended.ending, output: [UInt8](returnData.bytes), gasLeft: ended.gas)
            outcome.stateGas = ended.stateGas
            if call.isCreation { outcome.created = call.address }
            tracer?.left(outcome, gasUsed: ended.limit - min(ended.gas, ended.limit))
            if depth == 0 { return self.outcome = outcome }
        }
        let frame = frame
        frame.pointee.registers.gas &+= ended.gas
        frame.pointee.stateGas.absorb(ended.stateGas)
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
