package import StarlingBlocks
package import StarlingPrimitives

/// A message of `eth` (devp2p's caps/eth.md), for all versions implemented; its encoding depends on the version.
///
/// Items of responses stay encoded, with only their number checked: the requester decodes them after it has matched the
/// request id, and the server can send stored bytes without decoding them. The body of a block in NewBlock stays
/// encoded until its header is verified.
package enum EthMessage: Sendable {
    /// The first message on each side.
    case status(EthStatus)
    /// Announces new blocks. It is sent only to eth/68 peers, because go-ethereum disconnects peers that send it.
    case newBlockHashes([BlockID])
    case transactions(EncodedList<Transaction>)
    case getBlockHeaders(requestID: UInt64, HeadersRequest)
    case blockHeaders(requestID: UInt64, EncodedList<Header>)
    case getBlockBodies(requestID: UInt64, [Hash32])
    case blockBodies(requestID: UInt64, EncodedList<BlockBody>)
    /// A new block. It is sent only to eth/68 peers, because go-ethereum disconnects peers that send it.
    case newBlock(EncodedBlock, totalDifficulty: UInt256)
    case newPooledTransactionHashes(TransactionAnnouncements)
    case getPooledTransactions(requestID: UInt64, [Hash32])
    /// The items are `PooledTransaction`s, because blob transactions have their sidecar here.
    case pooledTransactions(requestID: UInt64, EncodedList<PooledTransaction>)
    /// `skipping` is the number of receipts of the first block to leave out, from eth/70 on.
    case getReceipts(requestID: UInt64, [Hash32], skipping: UInt64 = 0)
    case receipts(requestID: UInt64, EncodedReceipts)
    /// The blocks that the sender can serve, from eth/69 on (EIP-7642).
    case blockRangeUpdate(BlockRange)
    /// From eth/71 on (EIP-8159).
    case getBlockAccessLists(requestID: UInt64, [Hash32])
    /// One item per requested block, up to the response's size limit. The item is an empty string if the sender lacks
    /// the list.
    case blockAccessLists(requestID: UInt64, EncodedItems)
    /// Requests cells of blobs, from eth/72 on (EIP-8070).
    case getCells(requestID: UInt64, CellsRequest)
    /// From eth/72 on.
    case cells(requestID: UInt64, CellsResponse)

    /// NewBlock with a decoded block.
    package static func newBlock(_ block: Block, totalDifficulty: UInt256) -> Self {
        .newBlock(EncodedBlock(block), totalDifficulty: totalDifficulty)
    }

    /// The message's id within the capability.
    package var messageID: EthMessageID {
        switch self {
        case .status: .status
        case .newBlockHashes: .newBlockHashes
        case .transactions: .transactions
        case .getBlockHeaders: .getBlockHeaders
        case .blockHeaders: .blockHeaders
        case .getBlockBodies: .getBlockBodies
        case .blockBodies: .blockBodies
        case .newBlock: .newBlock
        case .newPooledTransactionHashes: .newPooledTransactionHashes
        case .getPooledTransactions: .getPooledTransactions
        case .pooledTransactions: .pooledTransactions
        case .getReceipts: .getReceipts
        case .receipts: .receipts
        case .blockRangeUpdate: .blockRangeUpdate
        case .getBlockAccessLists: .getBlockAccessLists
        case .blockAccessLists: .blockAccessLists
        case .getCells: .getCells
        case .cells: .cells
        }
    }

    /// The request id of a request or response; nil for other messages.
    package var requestID: UInt64? {
        switch self {
        case .getBlockHeaders(let id, _), .blockHeaders(let id, _), .getBlockBodies(let id, _),
            .blockBodies(let id, _), .getPooledTransactions(let id, _), .pooledTransactions(let id, _),
            .getReceipts(let id, _, _), .receipts(let id, _), .getBlockAccessLists(let id, _),
            .blockAccessLists(let id, _), .getCells(let id, _), .cells(let id, _):
            id
        case .status, .newBlockHashes, .transactions, .newBlock, .newPooledTransactionHashes, .blockRangeUpdate: nil
        }
    }
}
