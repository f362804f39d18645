import Primitives

// What the interpreter tells a tracer.
extension Interpreter {
    /// Before an instruction. The one before it is over.
    func watch(_ frame: FramePointer) {
        guard let tracer else { return }
        tellCost(frame, tracer)
        let registers = frame.pointee.registers
        lastStep = (registers.gas, UInt64(instructions[Int(registers.counter.pointee)].gas))
        let memory = UnsafeRawBufferPointer(start: registers.memory, count: Int(registers.memorySize))
        let stack = UnsafeBufferPointer(start: frame.pointee.floor + 1, count: registers.top - frame.pointee.floor)
        tracer.step(
            TracedStep(
                counter: registers.counter - frame.pointee.codeMemory.start, instruction: registers.counter.pointee,
                gas: registers.gas, depth: depth, refund: journal.refund, address: frame.pointee.call.address,
                stack: stack, memory: memory, returnData: returnData.bytes, journal: journal))
    }

    /// At the end of an instruction that has a frame of its own, or of the frame.
    func watchCost(of frame: FramePointer) {
        guard let tracer, tracer.watchesSteps else { return }
        tellCost(frame, tracer)
    }

    private func tellCost(_ frame: FramePointer, _ tracer: any Tracer) {
        guard let lastStep else { return }
        self.lastStep = nil
        tracer.stepped(cost: lastStep.gas &- min(lastStep.gas, frame.pointee.registers.gas), halt: nil)
    }

    /// The last instruction has failed.
    func watchEnd(_ tracer: any Tracer, _ halt: Halt) {
        guard let lastStep else { return }
        self.lastStep = nil
        tracer.stepped(cost: lastStep.cost, halt: halt)
    }

    func watchEntry(of call: Call, gas: UInt64) {
        guard let tracer else { return }
        let to = call.isCreation ? call.address : call.codeAddress
        // DELEGATECALL has the caller and the value of the frame that it is in.
        let from = call.kind == .delegateCall ? call.address : call.caller
        tracer.entered(
            TracedFrame(
                kind: call.kind, depth: depth, from: from, to: to, input: memory[call.input], gas: gas,
                value: call.value))
    }
}
