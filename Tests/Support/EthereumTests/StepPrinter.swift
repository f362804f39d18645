import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

/// Prints each instruction as EIP-3155 writes it, for comparisons with other clients.
final class StepPrinter: Tracer {
    let watchesSteps = true
    /// The instruction that runs, with all that is known of it before.
    private var line = ""

    func step(_ step: TracedStep) {
        let stack = step.stack.map { "\"\($0.hexQuantity)\"" }.joined(separator: ",")
        line = """
            {"pc":\(step.counter),"op":\(step.instruction),"gas":"\(UInt256(step.gas).hexQuantity)",\
            "memSize":\(step.memory.count),"stack":[\(stack)],"depth":\(step.depth),"refund":\(step.refund)
            """
    }

    func stepped(cost: StepCost, halt: Halt?) {
        let error = halt.map { ",\"error\":\"\($0)\"" } ?? ""
        print("\(line),\"gasCost\":\"\(UInt256(cost.execution).hexQuantity)\"\(error)}")
    }

    func entered(_ frame: TracedFrame) {}
    func left(_ outcome: Outcome, gasUsed: UInt64) {}
    func logged(_ log: Log) {}
}
