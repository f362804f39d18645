import StarlingBlocks

/// The limits of the `eth` protocol, each with its source.
package enum EthLimits {
    /// The maximum size of a message, decompressed, in bytes (go-ethereum eth/protocols/eth/protocol.go,
    /// `maxMessageSize`).
    package static let maxMessageBytes: Int = BlockLimits.maxMessageBytes

    /// The size in bytes at which a response ends; the item that exceeds it is still included
    /// (go-ethereum eth/protocols/eth/handler.go, `softResponseLimit`).
    package static let softResponseBytes = 2 << 20

    /// The maximum number of headers in a response (`maxHeadersServe`).
    package static let maxHeaders = 1024

    /// The maximum number of bodies in a response (`maxBodiesServe`).
    package static let maxBodies = 1024

    /// The maximum number of blocks in a Receipts response (`maxReceiptsServe`).
    package static let maxReceipts = 1024

    /// The maximum number of items in a BlockAccessLists response (`maxBALsServe`).
    package static let maxAccessLists = 1024

    /// The maximum number of hashes that are decoded from a request, since a response has no more items. A longer
    /// request is valid: like go-ethereum, the node responds to its first 1024 hashes.
    package static let maxRequestedHashes = 1024

    /// The maximum number of transactions in a message (go-ethereum eth/handler_eth.go, 5000).
    package static let maxTransactions = 5000

    /// The maximum number of hashes in NewPooledTransactionHashes. devp2p's caps/eth.md recommends at most 4096;
    /// go-ethereum sends about 3200.
    package static let maxAnnouncedHashes = 8192

    /// The maximum number of blocks in NewBlockHashes. Before go-ethereum dropped the message, it kept 256 per peer.
    package static let maxAnnouncedBlocks = 1024

    /// The maximum number of transactions in a block, checked before they are decoded. Far above any gas limit in use:
    /// 65,536 transfers use 1.4 billion gas. Without it, 10 MiB of the shortest transactions would become 200 MB of
    /// values.
    package static let maxBlockTransactions: Int = BlockLimits.maxTransactions

    /// The maximum size in bytes of a header in NewBlock, which is hashed immediately. go-ethereum allows 100 KiB of
    /// extra data (core/types/block.go, `SanityCheck`).
    package static let maxHeaderBytes = 101 << 10

    /// The maximum number of ommers in a block (Yellow Paper: two).
    package static let maxBlockOmmers: Int = BlockLimits.maxOmmers

    /// The maximum number of withdrawals in a block: 16 on Ethereum's networks (EIP-4895), more on some test networks.
    package static let maxBlockWithdrawals: Int = BlockLimits.maxWithdrawals

    /// The maximum size in bytes of a transaction in the pool; those in blocks may be larger
    /// (go-ethereum core/txpool/legacypool, `txMaxSize`).
    package static let maxPooledTransactionBytes = 128 << 10

    /// The maximum size in bytes of a blob transaction with its blobs (go-ethereum core/txpool/blobpool, `txMaxSize`).
    package static let maxBlobTransactionBytes = 1 << 20

    /// The number of transactions of a GetCells request that are considered, and the maximum in a response (go-ethereum
    /// eth/fetcher/blob_fetcher.go, `maxPayloadRetrievals`). devp2p's caps/eth.md allows 64.
    package static let maxCellTransactions = 128

    /// The maximum number of cells in a response: 2 MiB. The transaction that exceeds it is still included.
    package static let maxCells = softResponseBytes / 2_048

    /// The maximum number of hashes in a GetPooledTransactions request (go-ethereum eth/fetcher/tx_fetcher.go,
    /// `maxTxRetrievals`).
    package static let maxRequestedTransactions = 256

    /// The sum of announced sizes in bytes at which a GetPooledTransactions request ends (`maxTxRetrievalSize`).
    package static let requestedTransactionBytes = 128 << 10

    /// The maximum size in bytes of a transaction that is broadcast in full; larger ones are only announced
    /// (go-ethereum eth/handler.go, `txMaxBroadcastSize`).
    package static let maxBroadcastTransactionBytes = 4096

    /// The size in bytes to which Transactions and NewPooledTransactionHashes messages are filled
    /// (go-ethereum eth/protocols/eth/broadcast.go, `maxTxPacketSize`).
    package static let packetBytes = 100 << 10

    /// The tolerated difference between announced and actual size, in bytes (go-ethereum eth/fetcher/tx_fetcher.go).
    package static let announcedSizeTolerance = 8

    /// The timeout for a peer's Status (go-ethereum eth/protocols/eth/handshake.go, `handshakeTimeout`).
    package static let handshakeTimeout = Duration.seconds(5)

    /// The number of blocks by which the head must advance before BlockRangeUpdate is sent again (eth/69, EIP-7642).
    package static let rangeUpdateBlocks: UInt64 = 32
}
