import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC

/// go-ethereum's `muxTracer`: several tracers in one execution. They share one budget, and the result has a member for each.
final class MuxTracer: ResultTracer {
    typealias Part = (name: String, tracer: any ResultTracer)

    private let parts: [Part]
    private let writeOthers: (TransactionResult, inout JSONWriter) -> Void
    let budget: TraceBudget
    let watchesSteps: Bool

    /// - Parameter writeOthers: writes the members of the result that don't come from a tracer.
    init(
        _ parts: [Part], budget: TraceBudget,
        writeOthers: @escaping (TransactionResult, inout JSONWriter) -> Void = { _, _ in }
    ) {
        self.parts = parts
        self.budget = budget
        self.writeOthers = writeOthers
        watchesSteps = parts.contains { $0.tracer.watchesSteps }
    }

    func begin(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError) {
        for part in parts { try part.tracer.begin(transaction, on: &state, in: context, until: isCancelled) }
    }

    func step(_ step: TracedStep) { for part in parts { part.tracer.step(step) } }

    func stepped(cost: StepCost, halt: Halt?) { for part in parts { part.tracer.stepped(cost: cost, halt: halt) } }

    func entered(_ frame: TracedFrame) { for part in parts { part.tracer.entered(frame) } }

    func left(_ outcome: Outcome, gasUsed: UInt64) { for part in parts { part.tracer.left(outcome, gasUsed: gasUsed) } }

    func logged(_ log: Log) { for part in parts { part.tracer.logged(log) } }

    func text(of result: TransactionResult) -> [UInt8] {
        JSONWriter.text { json in
            json.beginObject()
            writeOthers(result, &json)
            for part in parts where !budget.isExhausted {
                json.key(escaping: part.name)
                json.encoded(part.tracer.text(of: result))
            }
            json.endObject()
        }
    }
}
