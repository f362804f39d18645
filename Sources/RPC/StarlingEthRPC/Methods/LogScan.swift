import Chain
import KeyValue
import Primitives
import StarlingJSONRPC
import Storage

/// The search of eth_getLogs. Only blocks whose bloom filter matches are read; `LogIndex` finds them.
struct LogScan: Scan {
    private static let maxBlocks: UInt64 = 100_000
    private static let maxLogs = 20_000
    /// Maximum size of the result, in bytes.
    private static let maxBytes = 25_000_000

    private let filter: LogFilter
    /// The blocks that aren't searched yet.
    private var next: UInt64 = 1
    private var last: UInt64 = 0
    /// Blocks to read; the next one is last.
    private var candidates: [Hash32] = []
    private var count = 0
    /// The result, after the last step.
    private(set) var text = [UInt8(ascii: "[")]

    /// - Throws: go-ethereum's errors if there is no such block or range.
    init(_ filter: LogFilter, _ chain: ChainReader) throws(RPCError) {
        self.filter = filter
        switch filter.blocks {
        case .one(let hash):
            let isKnown = try chain.load { () throws(StorageError) in try chain.store.contains(hash) }
            guard isKnown else { throw .failed("unknown block") }
            candidates = [hash]
        case .range(let from, let to):
            if case .number(let number) = to, number > (try chain.head().number) {
                throw .invalidParameters("block range extends beyond current head block")
            }
            (next, last) = (try chain.header(from).number, try chain.header(to).number)
            guard next <= last else { throw .invalidParameters("invalid block range params") }
            guard last - next < Self.maxBlocks else {
                throw .invalidParameters("exceed maximum block range \(Self.maxBlocks)")
            }
        }
    }

    var heldBytes: Int { text.count }

    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
        if let hash = candidates.popLast() {
            try search(hash, chain)
        } else if next <= last {
            try findCandidates(chain)
        }
        guard candidates.isEmpty, next > last else { return false }
        text.append(UInt8(ascii: "]"))
        return true
    }

    /// Finds the next blocks that may have matching logs.
    private mutating func findCandidates(_ chain: ChainReader) throws(RPCError) {
        let found = try chain.load { () throws(StorageError) in
            try LogIndex(chain.store).search(next...last, for: filter.query)
        }
        (candidates, next) = (found.blocks.reversed().map(\.hash), found.next)
    }

    private mutating func search(_ hash: Hash32, _ chain: ChainReader) throws(RPCError) {
        guard let (block, receipts) = try chain.block(hash, ifAnyLog: filter.matches) else { return }
        let isFirst: Bool = count == 0
        let found: [UInt8] = JSONWriter.text { json in
            for (index, indexed) in receipts.enumerated() {
                for (offset, log) in indexed.receipt.logs.enumerated() where filter.matches(log) {
                    json.log(log, indexed.firstLogIndex + offset, in: TransactionPosition(block: block, index: index))
                    count += 1
                }
            }
        }
        if !isFirst, !found.isEmpty { text.append(UInt8(ascii: ",")) }
        text += found
        guard count <= Self.maxLogs else {
            throw .failed("more than \(Self.maxLogs) logs match: narrow the block range, or filter by more topics")
        }
        guard text.count <= Self.maxBytes else {
            throw .failed(
                "the logs have more than \(Self.maxBytes) bytes: narrow the block range, or filter by more topics")
        }
    }
}
