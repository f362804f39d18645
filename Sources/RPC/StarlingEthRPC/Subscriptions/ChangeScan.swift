import Chain
import StarlingJSONRPC
import Storage

/// What a filter's client hasn't been told yet of blocks or logs.
struct ChangeScan: Scan {
    /// What is beyond these is told at the next poll.
    private static let (maxCount, maxBytes) = (20_000, 25_000_000)

    /// Nil for blocks.
    private let filter: LogFilter?
    /// How far the client is after this.
    private(set) var trail: ChainTrail
    /// The result, after the last step.
    private(set) var text = [UInt8(ascii: "[")]
    private var count = 0
    private var hasBegun = false

    init(_ filter: LogFilter?, after trail: ChainTrail) { (self.filter, self.trail) = (filter, trail) }

    var heldBytes: Int { text.count }

    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
        if !hasBegun {
            hasBegun = true
            try chain.load { () throws(StorageError) in try trail.catchUp(chain.store) }
        }
        var next = trail
        let step = try chain.load { () throws(StorageError) in try next.advance(chain.store) }
        guard let step, count < Self.maxCount, text.count < Self.maxBytes, try add(step, chain) else {
            text.append(UInt8(ascii: "]"))
            return true
        }
        trail = next
        return false
    }

    /// - Returns: false if the block isn't complete yet.
    private mutating func add(_ step: ChainTrail.Step, _ chain: ChainReader) throws(RPCError) -> Bool {
        if let filter {
            guard filter.concerns(step.header) else { return true }
            do throws(RPCError) {
                var block = try BlockResults(step, chain)
                for log in block.texts(matching: filter) { add(log) }
            } catch {
                return try !BlockResults.areExpected(of: step.header, chain)
            }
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
