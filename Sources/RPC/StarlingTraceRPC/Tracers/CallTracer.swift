import Chain
import EVM
import Execution
import Primitives
import StarlingEthRPC
import StarlingJSONRPC

/// go-ethereum's `callTracer`: the calls of a transaction, each with those that it makes.
final class CallTracer: ResultTracer {
    struct Options: Sendable {
        var showsOnlyTopCall = false
        var showsLogs = false
    }

    private struct Call {
        /// Its `input` is no longer valid.
        let frame: TracedFrame
        let input: [UInt8]
        var gasUsed: UInt64 = 0
        var outcome: Outcome?
        var logs: [CallLog] = []
        var childCount = 0
    }

    private struct CallLog {
        let log: Log
        /// Its index in the block.
        let index: Int
        /// The number of subcalls before it.
        let position: Int

        var json: JSON {
            [
                "address": .data(log.address), "topics": .array(log.topics.map { .data($0) }), "data": .data(log.data),
                "index": .quantity(index), "position": .quantity(position),
            ]
        }
    }

    private struct OpenCall {
        /// Nil if it isn't shown.
        var index: Int?
        /// The number of the block's logs before the call.
        var logCount: Int
    }

    private let options: Options
    /// In the order in which they begin.
    private var calls: [Call] = []
    private var open: [OpenCall] = []
    private var logCount: Int
    private var gasLimit: UInt64 = 0
    let budget: TraceBudget

    /// - Parameter logCount: the number of logs that the block has before the transaction.
    init(_ options: Options, logCount: Int, budget: TraceBudget) {
        (self.options, self.logCount, self.budget) = (options, logCount, budget)
    }

    let watchesSteps = false

    func begin(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError) {
        gasLimit = transaction.transaction.gasLimit
    }

    func entered(_ frame: TracedFrame) {
        let isShown = (frame.depth == 0 || !options.showsOnlyTopCall) && budget.reserve(256 + 2 * frame.input.count)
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

    /// Without recursion, since calls are up to 1,024 deep.
    func text(of result: TransactionResult) -> [UInt8] {
        if !calls.isEmpty { calls[0].gasUsed = result.gasUsed }
        var text: [UInt8] = []
        // For each open object, whether its call has failed or is part of one that has.
        var failures: [Bool] = []
        for (index, call) in calls.enumerated() {
            let depth = index == 0 ? 0 : call.frame.depth
            let isFirstChild = failures.count == depth
            while failures.count > depth {
                // A call with others has a list to close, too.
                text += (failures.count > depth + 1 ? "}]" : "}").utf8
                failures.removeLast()
            }
            if index > 0 { text += (isFirstChild ? #","calls":["# : ",").utf8 }
            let hasFailed = call.outcome?.ending != .returned || failures.last ?? false
            failures.append(hasFailed)
            // The brace is written when its calls are.
            text += JSON.object(members(of: call, hasFailed: hasFailed)).encoded.dropLast()
        }
        for count in stride(from: failures.count, to: 0, by: -1) { text += (count > 1 ? "}]" : "}").utf8 }
        return text.isEmpty ? Array("null".utf8) : text
    }

    private func members(of call: Call, hasFailed: Bool) -> [JSON.Member] {
        let (frame, ending) = (call.frame, call.outcome?.ending)
        let output = call.outcome?.output ?? []
        let isCreation = frame.kind == .create || frame.kind == .create2
        var members = [
            JSON.Member("from", .data(frame.from)),
            JSON.Member("gas", .quantity(frame.depth == 0 ? gasLimit : frame.gas)),
            JSON.Member("gasUsed", .quantity(call.gasUsed)),
        ]
        if ending == .returned || !isCreation { members.append("to", .data(frame.to)) }
        members.append("input", .data(call.input))
        switch ending {
        case .returned:
            if !output.isEmpty { members.append("output", .data(output)) }
        case .reverted:
            if !output.isEmpty { members.append("output", .data(output)) }
            members.append("error", "execution reverted")
            if let reason = RevertReason.text(in: output) { members.append("revertReason", .string(reason)) }
        case .halted(let halt): members.append("error", .string("\(halt)"))
        case nil: break
        }
        if !hasFailed, !call.logs.isEmpty { members.append("logs", .array(call.logs.map(\.json))) }
        if frame.kind != .staticCall { members.append("value", .quantity(frame.value)) }
        members.append("type", .string(frame.kind.rawValue))
        return members
    }
}
