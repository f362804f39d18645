package import StarlingBlocks
import StarlingDevP2P
package import StarlingPrimitives

extension EthMessage {
    package static func traceName(of id: UInt8) -> String? { traceName(ofCase: EthMessageID(rawValue: id)) }

    package var traceSummary: String? {
        switch self {
        case .status(let status): "network \(status.networkID), head \(TraceText.hashes([status.head.hash]))"
        case .newBlockHashes(let blocks): TraceText.blocks(blocks)
        case .newBlock(let block, _): TraceText.block(block.number, block.hash)
        case .blockRangeUpdate(let range): "blocks \(range.earliest) to \(range.latest)"
        case .transactions, .newPooledTransactionHashes, .getPooledTransactions, .pooledTransactions:
            TraceText.hashes(transactionHashes)
        case .getBlockBodies(let id, let hashes), .getReceipts(let id, let hashes, _),
            .getBlockAccessLists(let id, let hashes):
            "\(TraceText.hashes(hashes)), request \(id)"
        case .blockHeaders(let id, let list): TraceText.response(list.count, to: id)
        case .blockBodies(let id, let list): TraceText.response(list.count, to: id)
        case .getBlockHeaders, .receipts, .blockAccessLists, .getCells, .cells: nil
        }
    }

    /// The hashes of the pooled transactions that the message sends, announces or requests.
    ///
    /// - Complexity: decodes and hashes each transaction.
    package var transactionHashes: [Hash32] {
        switch self {
        case .transactions(let list): list.items().compactMap { try? list.decode($0).hash }
        case .pooledTransactions(_, let list): list.items().compactMap { try? list.decode($0).hash }
        case .newPooledTransactionHashes(let announcements): announcements.hashes
        case .getPooledTransactions(_, let hashes): hashes
        case .status, .newBlockHashes, .getBlockHeaders, .blockHeaders, .getBlockBodies, .blockBodies, .newBlock,
            .getReceipts, .receipts, .blockRangeUpdate, .getBlockAccessLists, .blockAccessLists, .getCells, .cells:
            []
        }
    }
}

/// The phrases that the trace summaries of the chain's capabilities share.
package enum TraceText {
    package static func hashes(_ hashes: [Hash32]) -> String {
        hashes.first.map { "0x\($0.hex.prefix(8))" + rest(of: hashes.count) } ?? "none"
    }

    package static func block(_ number: UInt64, _ hash: Hash32) -> String { "#\(number) \(hashes([hash]))" }

    package static func blocks(_ blocks: [BlockID]) -> String {
        blocks.first.map { block($0.number, $0.hash) + rest(of: blocks.count) } ?? "none"
    }

    package static func response(_ count: Int, to request: UInt64) -> String {
        "\(count) \(count == 1 ? "item" : "items"), request \(request)"
    }

    private static func rest(of count: Int) -> String { count > 1 ? " +\(count - 1) more" : "" }
}
