import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue

/// Computes the result of `eth_getFilterChanges` for a block filter or a log filter.
struct ChangeScan: Scan {
    /// The limits of one poll. Further results are returned by the next poll.
    private static let (maxCount, maxBytes) = (20_000, 25_000_000)
    private static let maxSteps: Int = 200_000

    /// The log filter; nil for a block filter.
    private let filter: LogFilter?
    /// The filter's cursor, after the results collected so far.
    private(set) var trail: ChainTrail
    /// The result, after the last step.
    private(set) var text = [UInt8(ascii: "[")]
    private var count = 0
    private var steps: Int = 0
    private let rewinds: RewindLog?

    init(_ filter: LogFilter?, after trail: ChainTrail, _ rewinds: RewindLog?) {
        (self.filter, self.trail, self.rewinds) = (filter, trail, rewinds)
    }

    var heldBytes: Int { text.count }

    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
        steps += 1
        // Finish in the step that reaches a limit: one block's logs may be too large to hold in the queue for another
        // turn.
        if steps <= Self.maxSteps, try move(chain), count < Self.maxCount, text.count < Self.maxBytes { return false }
        text.append(UInt8(ascii: "]"))
        return true
    }

    /// - Returns: false if there is nothing more to report for now.
    private mutating func move(_ chain: ChainReader) throws(RPCError) -> Bool {
        var next: ChainTrail = trail
        switch try chain.load({ () throws(StorageError) in try next.move(chain.store, rewinds) }) {
        case .step(let step): guard try add(step, chain) else { return false }
        case .removed(let block): for log in filter.map(block.texts) ?? [] { add(log) }
        case .gap(let reason):
            guard count == 0 else { return false }
            throw .failed("\(reason): create a new filter")
        case .lostLogs:
            guard filter != nil else { break }
            guard count == 0 else { return false }
            throw .failed("\(ChainTrail.lostLogsReason): create a new filter")
        case .atHead, .blocked:
            trail = next
            return false
        }
        trail = next
        return true
    }

    /// Adds a block's results. Returns false if its receipts are missing.
    ///
    /// - Throws: if they have been missing for long, and there are no earlier results. The filter stays before the block.
    private mutating func add(_ step: ChainTrail.Step, _ chain: ChainReader) throws(RPCError) -> Bool {
        if let filter {
            guard filter.concerns(step.header) else { return true }
            guard var block = try BlockResults(step, chain) else {
                guard count == 0, let failure = try BlockResults.failure(of: step.header, chain) else { return false }
                throw .failed("\(failure): poll again later, or create a new filter")
            }
            for log in block.texts(matching: filter) { add(log) }
        } else if case .joined(let header) = step {
            add(JSON.data(header.hash).encoded)
        }
        return true
    }

    private mutating func add(_ result: [UInt8]) {
        if count > 0 { text.append(UInt8(ascii: ",")) }
        text += result
        count += 1
    }
}
