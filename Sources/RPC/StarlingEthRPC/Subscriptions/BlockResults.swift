package import Chain
import Primitives
import StarlingJSONRPC
import Storage

/// The logs and receipts of a block that has joined the canonical chain or has left it. The text of each log is made once, for the
/// first filter that it matches.
struct BlockResults {
    /// Where receipts come from peers, a block without them is waited for until the chain is so much further.
    private static let patience: UInt64 = 64

    private struct Entry {
        let log: Log
        let transaction: Int
        var text: [UInt8]?
    }

    private let chain: ChainReader
    private let block: Block
    private let receipts: [IndexedReceipt]
    private let isRemoved: Bool
    private var entries: [Entry] = []

    /// - Throws: if the receipts aren't there, as long as they come from peers.
    init(_ step: ChainTrail.Step, _ chain: ChainReader) throws(RPCError) {
        let header: Header
        (header, isRemoved) =
            switch step {
            case .joined(let header): (header, false)
            case .left(let header): (header, true)
            }
        guard let block: Block = try chain.block(.hash(header.hash, mustBeCanonical: false)) else {
            throw .failed("the body of block \(header.number) isn't in the database")
        }
        (self.chain, self.block) = (chain, block)
        receipts = try chain.indexedReceipts(of: block)
        for (index, indexed) in receipts.enumerated() {
            for log in indexed.receipt.logs { entries.append(Entry(log: log, transaction: index)) }
        }
    }

    /// Whether the logs of a block that can't be read now may be there later.
    static func areExpected(of header: Header, _ chain: ChainReader) throws(RPCError) -> Bool {
        try chain.head().number < header.number + patience
    }

    /// The matching logs, as eth_getLogs shows them. Those of a block that has left the chain are `removed`, the last one first.
    mutating func texts(matching filter: LogFilter) -> [[UInt8]] {
        var found: [[UInt8]] = []
        for index in entries.indices where filter.matches(entries[index].log) { found.append(text(index)) }
        return isRemoved ? found.reversed() : found
    }

    /// The receipts of the transactions with these hashes, or of all, as one list; nil if there are none.
    func text(of hashes: Set<Hash32>, config: ChainConfig) -> [UInt8]? {
        let found = block.transactions.indices.filter {
            hashes.isEmpty || hashes.contains(block.transactions[$0].hash)
        }
        guard !found.isEmpty else { return nil }
        let senders: [Address?] = chain.senders(of: block)
        return JSONWriter.text(capacity: JSONWriter.receiptBytes * found.count) {
            $0.receipts(receipts, at: found, of: block, senders: senders, config: config)
        }
    }

    private mutating func text(_ index: Int) -> [UInt8] {
        if let text = entries[index].text { return text }
        let position = TransactionPosition(block: block, index: entries[index].transaction)
        let text: [UInt8] = JSONWriter.text { $0.log(entries[index].log, index, in: position, isRemoved: isRemoved) }
        entries[index].text = text
        return text
    }
}

extension ChainTrail.Step {
    package var header: Header {
        switch self {
        case .joined(let header), .left(let header): header
        }
    }
}
