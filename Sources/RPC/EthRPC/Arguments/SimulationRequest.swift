import StarlingJSONRPC

/// The first parameter of `eth_simulateV1`: the blocks to simulate, each with its overrides and calls.
struct SimulationRequest: Sendable {
    struct Block: Sendable {
        var overrides = BlockOverrides()
        var accounts: StateOverrides?
        var calls: [CallRequest] = []
    }

    // go-ethereum's limits.
    static let maxBlocks: UInt64 = 256
    private static let maxCallsPerBlock = 5_000
    private static let maxCalls = 10_000

    var blocks: [Block]
    var tracesTransfers: Bool
    var isValidating: Bool
    var showsFullTransactions: Bool

    init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "an object with blockStateCalls")
        blocks =
            try object.optional("blockStateCalls") { (list) throws(ArgumentError) in
                try list.list { (block) throws(ArgumentError) in try Block(block) }
            } ?? []
        tracesTransfers = try object.flag("traceTransfers")
        isValidating = try object.flag("validation")
        showsFullTransactions = try object.flag("returnFullTransactions")
    }

    func checkLimits() throws(RPCError) {
        guard !blocks.isEmpty else { throw .invalidParameters("empty input") }
        guard blocks.count <= Self.maxBlocks else { throw .tooLargeSimulation("too many blocks") }
        if let block = blocks.first(where: { $0.calls.count > Self.maxCallsPerBlock }) {
            throw .tooLargeSimulation("too many calls in block: \(block.calls.count) > \(Self.maxCallsPerBlock)")
        }
        let count = blocks.reduce(0) { $0 + $1.calls.count }
        guard count <= Self.maxCalls else {
            throw .tooLargeSimulation("too many calls: \(count) > \(Self.maxCalls)")
        }
    }
}

extension SimulationRequest.Block {
    fileprivate init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "a block with calls")
        overrides =
            try object.optional("blockOverrides") { (value) throws(ArgumentError) in try BlockOverrides(value) }
            ?? BlockOverrides()
        accounts = try object.optional("stateOverrides") { (value) throws(ArgumentError) in try StateOverrides(value) }
        calls =
            try object.optional("calls") { (list) throws(ArgumentError) in
                try list.list { (call) throws(ArgumentError) in try CallRequest(call) }
            } ?? []
    }
}

extension RPCError {
    static func tooLargeSimulation(_ why: String) -> RPCError { RPCError(code: -38026, message: why) }
}
