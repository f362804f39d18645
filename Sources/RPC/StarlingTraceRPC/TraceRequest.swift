import Chain
import SansIO
import StarlingEthRPC
import StarlingJSONRPC

/// The last parameter of the methods debug_trace…: which trace, and what it shows.
struct TraceRequest: Sendable {
    enum Kind: Sendable {
        case instructions(StructLogger.Options)
        case calls(CallTracer.Options)
        case prestate(PrestateTracer.Options)
        case selectors
    }

    var kind = Kind.instructions(.init())
    /// For each transaction; nil for the operator's.
    var time: Duration?
    // Only for debug_traceCall.
    var block: BlockOverrides?
    var accounts: StateOverrides?
    /// The transaction of the block before which the call is executed; nil for the end of the block.
    var index: Int?

    init() {}

    /// - Parameter isCall: whether it belongs to debug_traceCall, which has more members.
    init(_ json: JSON, isCall: Bool = false) throws(ArgumentError) {
        let object = try ObjectReader(json, "an object with options of the trace")
        guard json["overrides"] ?? .null == .null else {
            throw ArgumentError("overrides: overriding the chain's forks isn't supported")
        }
        time = try object.optional("timeout") { (value) throws(ArgumentError) in
            let text = try value.text()
            guard let time = Duration(goText: text) else { throw ArgumentError("time: invalid duration \"\(text)\"") }
            return time
        }
        let name = try object.optional("tracer") { (value) throws(ArgumentError) in try value.text() } ?? ""
        kind = try Self.kind(name, object, try ObjectReader(json["tracerConfig"] ?? .null, orEmpty: "an object"))
        guard isCall else { return }
        block = try object.optional("blockOverrides") { (value) throws(ArgumentError) in try BlockOverrides(value) }
        accounts = try object.optional("stateOverrides") { (value) throws(ArgumentError) in try StateOverrides(value) }
        index = try object.optionalQuantity("txIndex").map { Int(clamping: $0) }
    }

    private static func kind(
        _ name: String, _ object: ObjectReader, _ config: ObjectReader
    ) throws(ArgumentError) -> Kind {
        switch name {
        case "":
            var options = StructLogger.Options()
            options.showsMemory = try object.flag("enableMemory")
            options.showsStack = try !object.flag("disableStack")
            options.showsStorage = try !object.flag("disableStorage")
            options.showsReturnData = try object.flag("enableReturnData")
            options.limit =
                try object.optional("limit") { (value) throws(ArgumentError) in
                    Int(clamping: try value.looseQuantity())
                } ?? 0
            return .instructions(options)
        case "callTracer":
            return .calls(
                .init(showsOnlyTopCall: try config.flag("onlyTopCall"), showsLogs: try config.flag("withLog")))
        case "prestateTracer":
            let options = PrestateTracer.Options(
                showsChanges: try config.flag("diffMode"), showsCode: try !config.flag("disableCode"),
                showsStorage: try !config.flag("disableStorage"), showsEmptyAccounts: try config.flag("includeEmpty"))
            guard !options.showsChanges || !options.showsEmptyAccounts else {
                throw ArgumentError("cannot use diffMode with includeEmpty")
            }
            return .prestate(options)
        case "4byteTracer": return .selectors
        default:
            let shown = name.utf8.count <= 32 ? "'\(name)'" : "given as JavaScript"
            throw ArgumentError(
                "the tracer \(shown) isn't supported: use callTracer, prestateTracer or 4byteTracer, or omit it for an opcode trace"
            )
        }
    }

    /// - Parameter logCount: the number of logs that the block has before the transaction.
    func tracer(at fork: Fork, logCount: Int, budget: TraceBudget) -> any ResultTracer {
        switch kind {
        case .instructions(let options): StructLogger(options, budget: budget)
        case .calls(let options): CallTracer(options, logCount: logCount, budget: budget)
        case .prestate(let options): PrestateTracer(options, fork, budget: budget)
        case .selectors: SelectorTracer(fork, budget: budget)
        }
    }
}
