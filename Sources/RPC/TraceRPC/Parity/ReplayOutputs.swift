import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC

/// The trace types that a client requests from `trace_call` and the `trace_replay` methods.
struct ReplayOutputs: Sendable {
    private enum TraceType: String {
        case stateDiff, trace, vmTrace
    }

    private var types: Set<TraceType> = [.trace]
    /// Whether the result includes the transaction's hash, as it does in a block's list.
    var showsHash: Bool = false

    /// Reads an optional parameter, whose default is `["trace"]`.
    init(_ arguments: RPCArguments, at index: Int) throws(RPCError) {
        let given = try arguments.optional(index) { (list) throws(ArgumentError) in
            try list.list { (name) throws(ArgumentError) in
                guard let type = TraceType(rawValue: try name.text()) else {
                    throw ArgumentError("unknown trace type: use trace, stateDiff or vmTrace")
                }
                return type
            }
        }
        if let given { types = Set(given) }
    }

    func tracer(in scope: TraceScope) -> MuxTracer {
        var parts: [MuxTracer.Part] = []
        if types.contains(.stateDiff) {
            parts.append(("stateDiff", PrestateTracer(.init(isParity: true), scope.fork, budget: scope.budget)))
        }
        if types.contains(.trace) {
            var options = FlatCallTracer.Options.parity
            options.showsPosition = false
            parts.append(("trace", FlatCallTracer(options, scope)))
        }
        if types.contains(.vmTrace) { parts.append(("vmTrace", VMTracer(scope))) }
        return MuxTracer(parts, budget: scope.budget) { result, json in
            let output: [UInt8] =
                switch result.ending {
                case .returned(let bytes), .reverted(let bytes): bytes
                case .halted: []
                }
            if scope.budget.reserve(2 * output.count) { json.data("output", output[...]) }
            if showsHash { json.data("transactionHash", scope.position?.hash) }
            if !types.contains(.stateDiff) { json.null("stateDiff") }
            if !types.contains(.trace) { json.encoded("trace", Array("[]".utf8)) }
            if !types.contains(.vmTrace) { json.null("vmTrace") }
        }
    }
}
