import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// The calls of a transaction as a flat list: go-ethereum's `flatCallTracer`, and the traces of the `trace` namespace.
final class FlatCallTracer: ResultTracer {
    struct Options: Sendable {
        /// Follows Parity where go-ethereum differs from it. The module's article lists the differences.
        var isParity: Bool = false
        var convertsErrors: Bool = false
        var showsPrecompiles: Bool = false
        /// Whether each trace names its block and transaction.
        var showsPosition: Bool = true

        static let parity: Options = .init(isParity: true, convertsErrors: true)
    }

    private let options: Options
    private let scope: TraceScope
    private let tree: CallTracer
    /// The number of open frames that are left out.
    private var hiddenDepth: Int = 0

    init(_ options: Options, _ scope: TraceScope) {
        self.options = options
        self.scope = scope
        tree = CallTracer(CallTracer.Options(), scope)
    }

    var budget: TraceBudget { scope.budget }
    let watchesSteps: Bool = false

    func begin(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        until isCancelled: () -> Bool
    ) throws(ExecutionError) {
        try tree.begin(transaction, on: &state, in: context, until: isCancelled)
    }

    func entered(_ frame: TracedFrame) {
        if hiddenDepth > 0 || isHidden(frame) { hiddenDepth += 1 } else { tree.entered(frame) }
    }

    func left(_ outcome: Outcome, gasUsed: UInt64) {
        if hiddenDepth > 0 { hiddenDepth -= 1 } else { tree.left(outcome, gasUsed: gasUsed) }
    }

    private func isHidden(_ frame: TracedFrame) -> Bool {
        guard !options.showsPrecompiles, frame.depth > 0, Precompile.at(frame.to, scope.fork) != nil else {
            return false
        }
        return switch frame.kind {
        case .staticCall: true
        case .call: !options.isParity || frame.value.isZero
        case .callCode, .delegateCall: options.isParity
        case .create, .create2, .selfDestruct: false
        }
    }

    func text(of result: TransactionResult) -> [UInt8] {
        JSONWriter.text { json in
            json.beginArray()
            // The index of the call and of each of its callers among their siblings.
            var path: [UInt64] = []
            for var call in tree.calls {
                var gas = call.frame.gas
                let depth = call.frame.depth
                if depth > path.count {
                    path.append(0)
                } else if depth > 0 {
                    path.removeLast(path.count - depth)
                    path[depth - 1] += 1
                } else if !options.isParity {
                    gas = tree.gasLimit
                    call.gasUsed = result.gasUsed
                }
                let recipient = call.isCreation && call.outcome?.ending != .returned ? nil : call.frame.to
                guard scope.selection?.admits(from: call.frame.from, to: recipient) ?? true else { continue }
                // `tree` has reserved the size of a `callTracer` entry. This adds the fields of the flat format.
                guard budget.reserve(256 + 4 * depth) else { break }
                write(call, gas: gas, at: path, to: &json)
            }
            json.endArray()
        }
    }

    private func write(_ call: CallTracer.Call, gas: UInt64, at path: [UInt64], to json: inout JSONWriter) {
        json.beginObject()
        writeAction(of: call, gas: gas, to: &json)
        if options.showsPosition {
            json.data("blockHash", scope.position?.block.hash)
            json.number("blockNumber", scope.position?.block.number ?? 0)
        }
        switch call.outcome?.ending {
        case .reverted: json.string("error", options.convertsErrors ? "Reverted" : "execution reverted")
        case .halted(let halt): json.string("error", options.convertsErrors ? halt.parityText : halt.description)
        case .returned, nil: break
        }
        writeResult(of: call, to: &json)
        json.number("subtraces", UInt64(call.childCount))
        json.beginArray("traceAddress")
        for index in path { json.number(index) }
        json.endArray()
        if options.showsPosition {
            json.data("transactionHash", scope.position?.hash)
            json.number("transactionPosition", UInt64(scope.position?.index ?? 0))
        }
        json.string("type", call.frame.kind == .selfDestruct ? "suicide" : call.isCreation ? "create" : "call")
        json.endObject()
    }

    private func writeAction(of call: CallTracer.Call, gas: UInt64, to json: inout JSONWriter) {
        let frame = call.frame
        json.beginObject("action")
        if frame.kind == .selfDestruct {
            json.data("address", frame.from)
            json.quantity("balance", frame.value)
            json.data("refundAddress", frame.to)
        } else {
            json.string(call.isCreation ? "creationMethod" : "callType", frame.kind.rawValue.lowercased())
            json.data("from", frame.from)
            json.quantity("gas", gas)
            json.data(call.isCreation ? "init" : "input", call.input[...])
            if !call.isCreation { json.data("to", frame.to) }
            json.quantity("value", frame.value)
        }
        json.endObject()
    }

    /// A reverted call has a result too, for its revert data.
    private func writeResult(of call: CallTracer.Call, to json: inout JSONWriter) {
        guard let outcome = call.outcome, call.frame.kind != .selfDestruct,
            outcome.ending == .returned || outcome.ending == .reverted
        else {
            if options.isParity { json.null("result") }
            return
        }
        json.beginObject("result")
        if call.isCreation {
            if outcome.ending == .returned || options.isParity { json.data("address", call.frame.to) }
            json.data("code", outcome.output[...])
        }
        json.quantity("gasUsed", call.gasUsed)
        if !call.isCreation { json.data("output", outcome.output[...]) }
        json.endObject()
    }
}

extension Halt {
    /// Parity's name for the error, where go-ethereum converts it.
    fileprivate var parityText: String {
        switch self {
        case .outOfGas, .codeStorageOutOfGas, .maxCodeSize: "Out of gas"
        case .invalidJump: "Bad jump destination"
        case .invalidInstruction: "Bad instruction"
        case .stackUnderflow: "Stack underflow"
        case .stackOverflow: "Out of stack"
        case .returnDataOutOfBounds: "Out of bounds"
        case .precompileFailed: "Built-in failed"
        case .writeProtection, .callDepth, .insufficientBalance, .addressCollision, .nonceOverflow, .maxInitCodeSize,
            .invalidCode:
            description
        }
    }
}
