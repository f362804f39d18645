import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue
import StarlingStorage

/// The search of eth_getLogs. Only the logs that `LogIndex` finds are read.
struct LogScan: Scan {
    private static let maxLogs = 20_000
    /// Maximum size of the result, in bytes.
    private static let maxBytes = 25_000_000
    /// The size limit for a single-block query. It replaces the other limits, because the client can't narrow the
    /// range.
    static let maxBlockBytes: Int = BlockLimits.maxResultBytes

    private let filter: LogFilter
    private var isOneBlock: Bool = true
    /// Opened by the first step.
    private var index: LogIndex?
    /// The range `next...last` hasn't been searched yet. It is empty by default.
    private var next: UInt64 = 1
    private var last: UInt64 = 0
    /// The blocks to read, in reverse order.
    private var candidates: [LogIndex.Candidate] = []
    private var count = 0
    /// The result, after the last step.
    private(set) var text = [UInt8(ascii: "[")]

    /// - Throws: go-ethereum's errors if there is no such block or range.
    init(_ filter: LogFilter, _ chain: ChainReader) throws(RPCError) {
        self.filter = filter
        switch filter.blocks {
        case .one(let hash):
            guard let block = try chain.id(.hash(hash, mustBeCanonical: false)) else { throw .failed("unknown block") }
            candidates = [LogIndex.Candidate(block: block)]
        case .range(let from, let to):
            if case .number(let number) = to, number > (try chain.head().number) {
                throw .invalidParameters("block range extends beyond current head block")
            }
            last = try chain.header(to).number
            next = if case .number(let number) = from, number > last { number } else { try chain.header(from).number }
            guard next <= last else { throw .invalidParameters("invalid block range params") }
            isOneBlock = next == last
        }
    }

    var heldBytes: Int { text.count }

    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
        if let candidate = candidates.popLast() {
            try search(candidate, chain)
        } else if next <= last {
            try findCandidates(chain)
        }
        guard candidates.isEmpty, next > last else { return false }
        text.append(UInt8(ascii: "]"))
        return true
    }

    /// Finds the next blocks that may have matching logs.
    private mutating func findCandidates(_ chain: ChainReader) throws(RPCError) {
        let index = try chain.load { () throws(StorageError) in
            if let open = self.index { open } else { try LogIndex(chain.store) }
        }
        let found = try chain.load { () throws(StorageError) in try index.search(next...last, for: filter.query) }
        self.index = index
        candidates = found.candidates.reversed()
        next = found.next
    }

    private func matchingLogs(
        of candidate: LogIndex.Candidate, _ chain: ChainReader
    ) throws(RPCError) -> (header: Header, logs: [LocatedLog])? {
        if let indices = candidate.logs, let header = try chain.header(of: candidate.block),
            let logs = try chain.load({ () throws(StorageError) in
                try BlockItems(chain.store).logs(at: indices, of: candidate.block)
            })
        {
            return (header, logs.filter { filter.matches($0.log) })
        }
        guard let (block, receipts) = try chain.block(candidate.block, ifAnyLog: filter.matches) else {
            return nil
        }
        var logs: [LocatedLog] = []
        for (index, indexed) in receipts.enumerated() {
            for (offset, log) in indexed.receipt.logs.enumerated() where filter.matches(log) {
                logs.append((log, indexed.firstLogIndex + offset, block.transactions[index], index))
            }
        }
        return (block.header, logs)
    }

    private mutating func search(_ candidate: LogIndex.Candidate, _ chain: ChainReader) throws(RPCError) {
        guard let (header, logs) = try matchingLogs(of: candidate, chain) else { return }
        let isFirst = count == 0
        count += logs.count
        let found = JSONWriter.text { json in
            for located in logs {
                json.log(located.log, located.index, in: TransactionPosition(located, in: candidate.block.hash, header))
            }
        }
        if !isFirst, !found.isEmpty { text.append(UInt8(ascii: ",")) }
        text += found
        if isOneBlock {
            guard text.count > Self.maxBlockBytes else { return }
            throw .failed(
                "the logs of block \(header.number) have more than \(Self.maxBlockBytes) bytes: filter by address or topics"
            )
        }
        guard count <= Self.maxLogs else {
            throw .failed("more than \(Self.maxLogs) logs match: narrow the block range, or filter by more topics")
        }
        guard text.count <= Self.maxBytes else {
            throw .failed(
                "the logs have more than \(Self.maxBytes) bytes: narrow the block range, or filter by more topics")
        }
    }
}
