package import StarlingBlocks
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

/// The logs and receipts of a block that has joined or left the canonical chain.
///
/// Each log is encoded once, when a filter first matches it.
struct BlockResults {
    /// The number of blocks for which a missing body or missing receipts are awaited, since peers may supply them
    /// later.
    private static let maxBlocksToWait: UInt64 = 64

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

    /// Returns nil if the body or the receipts are pruned, or still being downloaded.
    init?(_ step: ChainTrail.Step, _ chain: ChainReader) throws(RPCError) {
        let header: Header
        (header, isRemoved) =
            switch step {
            case .joined(let header): (header, false)
            case .left(let header): (header, true)
            }
        guard let block = try chain.availableBlock(BlockID(number: header.number, hash: header.hash)) else {
            return nil
        }
        do throws(RPCError) { receipts = try chain.indexedReceipts(of: block) } catch {
            if error.isInternal { throw error }
            return nil
        }
        self.chain = chain
        self.block = block
        for (index, indexed) in receipts.enumerated() {
            for log in indexed.receipt.logs { entries.append(Entry(log: log, transaction: index)) }
        }
    }

    /// Returns nil while a block's missing logs are worth waiting for, and then the explanation for the client.
    static func failure(of header: Header, _ chain: ChainReader) throws(RPCError) -> String? {
        guard try chain.head().number >= header.number + maxBlocksToWait else { return nil }
        return "the receipts of block \(header.number) are pruned, or not downloaded yet"
    }

    /// Returns the matching logs in the format of `eth_getLogs`. If the block has left the chain, they are marked
    /// `removed` and in reverse order.
    mutating func texts(matching filter: LogFilter) -> [[UInt8]] {
        var found: [[UInt8]] = []
        for index in entries.indices where filter.matches(entries[index].log) { found.append(text(index)) }
        return isRemoved ? found.reversed() : found
    }

    /// Returns the receipts of the given transactions as one JSON array, or all if `hashes` is empty; nil if none
    /// match.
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
