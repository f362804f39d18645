import StarlingBlocks
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC

/// A JSON array with the traces of whole blocks, within one response's size limit.
struct TraceList {
    private let chain: ChainReader
    private let limits: CallLimits
    /// The size limit of the response, which grows with the gas used by the fullest block so far.
    private var maxBytes: Int
    private var selection: TraceSelection?
    private var text: [UInt8] = [UInt8(ascii: "[")]

    init(_ chain: ChainReader, _ limits: CallLimits) {
        self.chain = chain
        self.limits = limits
        maxBytes = limits.maxResponseBytes
    }

    mutating func finish() -> [UInt8] {
        text.append(UInt8(ascii: "]"))
        return text
    }

    /// Adds the flat traces that match a filter. There is no index of traces, so this executes every block of the range.
    mutating func addMatches(of filter: TraceFilter) throws(RPCError) {
        let (first, last) = (try chain.tracedBlock(filter.first), try chain.tracedBlock(filter.last))
        guard first.number <= last.number else { throw .invalidParameters("fromBlock is after toBlock") }
        let selection = TraceSelection(filter)
        self.selection = selection
        var parent = first.header.parentHash
        for number in first.number...last.number {
            guard !selection.isFull else { return }
            try limits.renewed().check()
            let block =
                number == first.number ? first : number == last.number ? last : try chain.tracedBlock(.number(number))
            guard block.header.parentHash == parent else {
                throw .failed("the chain was reorganized before block \(number); request the range again by number")
            }
            parent = block.hash
            try addFlatTraces(of: block)
        }
    }

    /// Adds a block's calls and its proof-of-work rewards.
    mutating func addFlatTraces(of block: Block) throws(RPCError) {
        try addTraces(of: block, .flatCalls(.parity)) { $0.dropFirst().dropLast() }
        guard block.number > 0, chain.config.usesEthash else { return }
        let rewards = BlockContext(block, author: chain.author(block.header), config: chain.config).rewards(
            chain.config)
        for (index, reward) in rewards.enumerated() where selection?.admits(from: nil, to: reward.author) ?? true {
            let action: JSON = [
                "author": .data(reward.author), "rewardType": index == 0 ? "block" : "uncle",
                "value": .quantity(reward.wei),
            ]
            let trace: JSON = [
                "action": action, "blockHash": .data(block.hash), "blockNumber": .number("\(block.number)"),
                "result": nil,
                "subtraces": .number("0"), "traceAddress": [], "transactionHash": nil, "transactionPosition": nil,
                "type": "reward",
            ]
            try append(trace.encoded[...])
        }
    }

    /// Traces each transaction of a block. An empty block needs no state.
    ///
    /// - Parameter elements: extracts the array elements from one transaction's result.
    mutating func addTraces(
        of block: Block, _ kind: TraceRequest.Kind, elements: ([UInt8]) -> ArraySlice<UInt8> = { $0[...] }
    ) throws(RPCError) {
        guard !block.transactions.isEmpty else { return }
        maxBytes = max(maxBytes, limits.maxTraceBytes(ofBlockWithGas: block.header.gasUsed))
        var replay = try Replay(block, chain, limits.renewed(), maxBytes: maxBytes)
        while replay.index < block.transactions.count, selection?.isFull != true {
            try append(elements(try replay.trace(TraceRequest(kind), heldBytes: text.count, selection: selection)))
        }
    }

    private mutating func append(_ elements: ArraySlice<UInt8>) throws(RPCError) {
        guard text.count + elements.count <= maxBytes else { throw Replay.tooLarge(maxBytes) }
        if text.count > 1, !elements.isEmpty { text.append(UInt8(ascii: ",")) }
        text += elements
    }
}
