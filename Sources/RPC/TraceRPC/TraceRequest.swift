import StarlingBlocks
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives
import StarlingSansIO

/// The options parameter of the `debug_trace…` methods: the tracer and its settings.
struct TraceRequest: Sendable {
    enum Kind: Sendable {
        case instructions(StructLogger.Options)
        case calls(CallTracer.Options)
        case prestate(PrestateTracer.Options)
        case selectors
        case flatCalls(FlatCallTracer.Options)
        case mux([(name: String, kind: Kind)])
        case replay(ReplayOutputs)
    }

    var kind = Kind.instructions(.init())
    /// The timeout for each transaction; nil for the node's configured limit.
    var time: Duration?
    // The remaining options apply only to traces of calls.
    var block: BlockOverrides?
    var accounts: StateOverrides?
    /// The transaction of the block before which the call is executed; nil for the end of the block.
    var index: Int?

    init() {}

    init(_ kind: Kind) { self.kind = kind }

    /// - Parameter isCall: whether to also read the options that only debug_traceCall has.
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
        case "flatCallTracer":
            return .flatCalls(
                .init(
                    convertsErrors: try config.flag("convertParityErrors"),
                    showsPrecompiles: try config.flag("includePrecompiles")))
        case "noopTracer": return .mux([])
        case "muxTracer":
            var parts: [(name: String, kind: Kind)] = []
            for name in config.names.sorted() {
                // Nesting would multiply the work for each instruction.
                guard !name.isEmpty, name != "muxTracer" else {
                    throw ArgumentError("muxTracer can't contain itself or the opcode tracer")
                }
                parts.append(
                    (name, try kind(name, object, try ObjectReader(config[name] ?? .null, orEmpty: "an object"))))
            }
            return .mux(parts)
        default:
            let shown = name.utf8.count <= 32 ? "'\(name)'" : "given as JavaScript"
            throw ArgumentError(
                "the tracer \(shown) isn't supported: use callTracer, flatCallTracer, prestateTracer, 4byteTracer or muxTracer, "
                    + "or omit it for an opcode trace")
        }
    }
}

extension TraceRequest.Kind {
    func tracer(in scope: TraceScope) -> any ResultTracer {
        switch self {
        case .instructions(let options): StructLogger(options, scope)
        case .calls(let options): CallTracer(options, scope)
        case .prestate(let options): PrestateTracer(options, scope.fork, budget: scope.budget)
        case .selectors: SelectorTracer(scope.fork, budget: scope.budget)
        case .flatCalls(let options): FlatCallTracer(options, scope)
        case .mux(let parts): MuxTracer(parts.map { ($0.name, $0.kind.tracer(in: scope)) }, budget: scope.budget)
        case .replay(let outputs): outputs.tracer(in: scope)
        }
    }
}

/// The context in which a tracer runs.
struct TraceScope {
    let fork: Fork
    let opcodes: OpcodeNames
    let budget: TraceBudget
    /// The number of logs that the block has before the transaction.
    let logCount: Int
    /// The transaction's block, index and hash; nil for a call outside a block.
    let position: (block: BlockID, index: Int, hash: Hash32)?
    /// The flat traces to write; nil for all.
    let selection: TraceSelection?

    init(
        _ site: CallSite, budget: TraceBudget, logCount: Int = 0,
        position: (block: BlockID, index: Int, hash: Hash32)? = nil, selection: TraceSelection? = nil
    ) {
        fork = site.fork
        opcodes = .at(site.fork, hasRandomness: site.context.randomness(site.config) != nil)
        self.budget = budget
        self.logCount = logCount
        self.position = position
        self.selection = selection
    }
}
