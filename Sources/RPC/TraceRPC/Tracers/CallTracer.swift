import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// go-ethereum's `callTracer`: the call tree of a transaction.
final class CallTracer: ResultTracer {
    struct Options: Sendable {
        var showsOnlyTopCall = false
        var showsLogs = false
    }

    struct Call {
        /// The frame's `input` points to EVM memory that is no longer valid. Use the copy in `input`.
        let frame: TracedFrame
        let input: [UInt8]
        var gasUsed: UInt64 = 0
        var outcome: Outcome?
        var logs: [CallLog] = []
        var childCount = 0

        var isCreation: Bool { frame.kind == .create || frame.kind == .create2 }
    }

    struct CallLog {
        let log: Log
        /// The log's index in the block.
        let index: Int
        /// The number of subcalls that its call made before emitting it.
        let position: Int

        func write(to json: inout JSONWriter) {
            json.beginObject()
            json.data("address", log.address)
            json.data("topics", log.topics)
            json.data("data", log.data[...])
            json.quantity("index", UInt64(index))
            json.quantity("position", UInt64(position))
            json.endObject()
        }
    }

    private struct OpenCall {
        /// The call's index in `calls`; nil if it is omitted from the result.
        var index: Int?
        /// The number of the block's logs before the call.
        var logCount: Int
    }

    private let options: Options
    private let hasStateGas: Bool
    /// The calls in the order in which they began.
    private(set) var calls: [Call] = []
    private var open: [OpenCall] = []
    private var logCount: Int
    private(set) var gasLimit: UInt64 = 0
    let budget: TraceBudget

    init(_ options: Options, _ scope: TraceScope) {
        self.options = options
        hasStateGas = scope.fork >= .amsterdam
        logCount = scope.logCount
        budget = scope.budget
    }

    let watchesSteps = false

    func begin(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError) {
        gasLimit = transaction.transaction.gasLimit
    }

    func entered(_ frame: TracedFrame) {
        let frameBytes: Int = hasStateGas ? 336 : 256
        let isShown =
            (frame.depth == 0 || !options.showsOnlyTopCall) && budget.reserve(frameBytes + 2 * frame.input.count)
        if isShown, let parent = open.last?.index { calls[parent].childCount += 1 }
        open.append(OpenCall(index: isShown ? calls.count : nil, logCount: logCount))
        guard isShown else { return }
        calls.append(Call(frame: frame, input: [UInt8](frame.input)))
    }

    func left(_ outcome: Outcome, gasUsed: UInt64) {
        guard let call = open.popLast() else { return }
        if outcome.ending != .returned { logCount = call.logCount }
        guard let index = call.index else { return }
        let isReverted: Bool = outcome.ending == .reverted
        guard budget.reserve(isReverted ? TraceBudget.size(ofRevert: outcome.output) : 2 * outcome.output.count) else {
            return
        }
        (calls[index].outcome, calls[index].gasUsed) = (outcome, gasUsed)
    }

    func logged(_ log: Log) {
        defer { logCount += 1 }
        guard options.showsLogs, let call = open.last?.index else { return }
        guard budget.reserve(256 + 69 * log.topics.count + 2 * log.data.count) else { return }
        calls[call].logs.append(CallLog(log: log, index: logCount, position: calls[call].childCount))
    }

    /// Writes the call tree without recursion, because calls can be nested 1,024 deep.
    func text(of result: TransactionResult) -> [UInt8] {
        guard !calls.isEmpty else { return JSON.null.encoded }
        guard !budget.isExhausted else { return [] }
        calls[0].gasUsed = result.gasUsed
        return JSONWriter.text { json in
            // For each open list of subcalls: how many are unwritten, and whether their caller or one of its callers has failed.
            var lists: [(remaining: Int, hasFailed: Bool)] = []
            for call in calls {
                let hasFailed = call.outcome?.ending != .returned || lists.last?.hasFailed ?? false
                if !lists.isEmpty { lists[lists.count - 1].remaining -= 1 }
                json.beginObject()
                writeMembers(of: call, hasFailed: hasFailed, to: &json)
                if hasStateGas { writeStateGas(of: call, result.settlement, to: &json) }
                guard call.childCount == 0 else {
                    json.beginArray("calls")
                    lists.append((call.childCount, hasFailed))
                    continue
                }
                json.endObject()
                while lists.last?.remaining == 0 {
                    lists.removeLast()
                    json.endArray()
                    json.endObject()
                }
            }
        }
    }

    /// Writes go-ethereum's fields for EIP-8037. Those of the top call are about the whole transaction.
    private func writeStateGas(of call: Call, _ settlement: GasSettlement, to json: inout JSONWriter) {
        json.quantity("stateGasReservoir", call.frame.stateGas)
        guard call.frame.depth > 0 else {
            json.quantity("regularGasUsed", settlement.execution)
            json.quantity("stateGasUsed", settlement.state)
            return json.quantity("gasRefund", settlement.refund)
        }
        let state: StateGas = call.outcome?.stateGas ?? StateGas()
        json.quantity("regularGasUsed", call.gasUsed - min(state.spilled, call.gasUsed))
        json.string("stateGasUsed", (state.used < 0 ? "-" : "") + UInt256(state.used.magnitude).hexQuantity)
    }

    private func writeMembers(of call: Call, hasFailed: Bool, to json: inout JSONWriter) {
        let (frame, ending) = (call.frame, call.outcome?.ending)
        let output = call.outcome?.output ?? []
        json.data("from", frame.from)
        json.quantity("gas", frame.depth == 0 ? gasLimit : frame.gas)
        json.quantity("gasUsed", call.gasUsed)
        if ending == .returned || !call.isCreation { json.data("to", frame.to) }
        json.data("input", call.input[...])
        switch ending {
        case .returned:
            if !output.isEmpty { json.data("output", output[...]) }
        case .reverted:
            if !output.isEmpty { json.data("output", output[...]) }
            json.string("error", "execution reverted")
            if let reason = RevertReason.text(in: output), !reason.isEmpty { json.string("revertReason", reason) }
        case .halted(let halt): json.string("error", "\(halt)")
        case nil: break
        }
        if !hasFailed, !call.logs.isEmpty {
            json.beginArray("logs")
            for log in call.logs { log.write(to: &json) }
            json.endArray()
        }
        if frame.kind != .staticCall { json.quantity("value", frame.value) }
        json.string("type", frame.kind.rawValue)
    }
}
