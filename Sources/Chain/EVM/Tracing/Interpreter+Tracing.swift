// Tracer callbacks.
extension Interpreter {
    /// Reports the cost of the previous opcode, and the opcode that is about to run.
    func traceStep(_ frame: FramePointer) {
        // Empty init code has no steps, although it runs the STOP that follows all code.
        guard let tracer, frame.pointee.codeMemory.count > 0 else { return }
        reportCost(frame, tracer)
        let registers = frame.pointee.registers
        lastStep = (registers.gas, frame.pointee.stateGas)
        let memory = UnsafeRawBufferPointer(start: registers.memory, count: Int(registers.memorySize))
        let stack = UnsafeBufferPointer(
            start: frame.pointee.stackBase + 1, count: registers.top - frame.pointee.stackBase)
        tracer.step(
            TracedStep(
                counter: registers.counter - frame.pointee.codeMemory.start, instruction: registers.counter.pointee,
                gas: registers.gas, stateGas: frame.pointee.stateGas.left, depth: depth, refund: journal.refund,
                address: frame.pointee.call.address,
                stack: stack, memory: memory, returnData: returnData.bytes, journal: journal))
    }

    /// Reports the current opcode's cost early, before it enters a new frame or exits this one.
    func traceCost(of frame: FramePointer) {
        guard let tracer, tracer.watchesSteps else { return }
        reportCost(frame, tracer)
    }

    private func reportCost(_ frame: FramePointer, _ tracer: any Tracer) {
        guard let lastStep else { return }
        self.lastStep = nil
        let stateGas: StateGas = frame.pointee.stateGas
        // State gas that has spilled into execution gas still counts as state gas.
        let before: UInt64 = lastStep.gas &+ lastStep.stateGas.spilled
        let after: UInt64 = frame.pointee.registers.gas &+ stateGas.spilled
        tracer.stepped(
            cost: StepCost(execution: before - min(before, after), state: stateGas.used &- lastStep.stateGas.used),
            halt: nil)
    }

    /// Reports that the last opcode halted exceptionally.
    func traceHalt(_ tracer: any Tracer, _ halt: Halt) {
        guard lastStep != nil else { return }
        lastStep = nil
        tracer.stepped(cost: StepCost(), halt: halt)
    }

    func traceEntry(of call: Call, gas: UInt64, _ stateGas: StateGas) {
        guard let tracer else { return }
        let to = call.isCreation ? call.address : call.codeAddress
        // DELEGATECALL inherits the caller and the value of the calling frame.
        let from = call.kind == .delegateCall ? call.address : call.caller
        tracer.entered(
            TracedFrame(
                kind: call.kind, depth: depth, from: from, to: to, input: memory[call.input], gas: gas,
                stateGas: stateGas.left, value: call.value))
    }
}
