package import StarlingBlocks
import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// A transaction with its position in a stored block.
package struct MinedTransaction: Sendable {
    package let transaction: Transaction
    package let index: Int
    package let block: BlockID
    package let header: Header
    /// The whole block, if it is cached.
    fileprivate let decoded: Block?
}

// Single transactions and receipts. They come from the cache, or else are decoded without the rest of their block.
extension ChainReader {
    /// Within this many blocks of the head, a request for one transaction caches its whole block, because other clients
    /// will request the rest.
    private static let prefetchedDepth: UInt64 = 8

    /// Like `minedTransaction(_:isUnmined:)`, with the transaction's whole block.
    package func transaction(_ hash: Hash32) throws(RPCError) -> (block: Block, index: Int)? {
        guard let mined: MinedTransaction = try minedTransaction(hash) else { return nil }
        if let block: Block = mined.decoded { return (block, mined.index) }
        return try storedBlock(mined.block).map { ($0, mined.index) }
    }

    /// A transaction of the canonical chain; nil if it isn't in the history that the node is configured to keep.
    ///
    /// - Parameter isUnmined: whether the caller knows that the transaction isn't in an old block, as for a pooled one.
    /// - Throws: `indexingInProgress` if it may be in a block that backfill has yet to store.
    package func minedTransaction(_ hash: Hash32, isUnmined: Bool = false) throws(RPCError) -> MinedTransaction? {
        if let mined: MinedTransaction = try indexedTransaction(hash) { return mined }
        guard !isUnmined else { return nil }
        guard try wantedHistory.status(in: self).isComplete else { throw .indexingInProgress }
        // The last gap may have closed since the first lookup.
        return try indexedTransaction(hash)
    }

    private func indexedTransaction(_ hash: Hash32) throws(RPCError) -> MinedTransaction? {
        guard let location = try load({ () throws(StorageError) in try store.transactionLocation(hash) }) else {
            return nil
        }
        let id: BlockID = BlockID(number: location.number, hash: location.blockHash)
        let mined: MinedTransaction? = try minedTransaction(at: location.index, of: id)
        // After a reorganization between the two reads, another transaction may be there.
        return mined?.transaction.hash == hash ? mined : nil
    }

    /// The transaction at an index of the block that a client names; nil if there is no such block or index.
    ///
    /// - Throws: `prunedHistory` if the block's body was pruned, or hasn't been backfilled.
    package func minedTransaction(in selector: BlockSelector, at index: UInt64) throws(RPCError) -> MinedTransaction? {
        guard let id: BlockID = try selector.blockID(in: self) else { return nil }
        if let mined: MinedTransaction = try minedTransaction(at: Int(clamping: index), of: id) { return mined }
        let hasBody: Bool = try load { () throws(StorageError) in
            try store.hasRecord(in: .bodies, number: id.number, hash: id.hash)
        }
        guard hasBody else { throw try missingBody(id.number) }
        return nil
    }

    /// The sender; nil for an invalid signature.
    ///
    /// If an old block's senders aren't stored, this recovers only one of them, and stores nothing.
    package func sender(of mined: MinedTransaction) -> Address? {
        if let block: Block = mined.decoded { return senders(of: block)[mined.index] }
        if let stored: [Address] = try? SenderTable(store).senders(of: mined.block), mined.index < stored.count {
            return stored[mined.index]
        }
        return recoverSender(of: mined.transaction, in: mined.header)
    }

    /// Like `Transaction.recoverSender`, but on a development chain the sender may be an impersonated account.
    package func recoverSender(of transaction: Transaction, in header: Header?) -> Address? {
        transaction.recoverSender(in: header, config: config)
            ?? (allowsImpersonation ? transaction.unsignedSender : nil)
    }

    /// - Throws: an error if the store doesn't have the block's receipts.
    package func receipt(of mined: MinedTransaction) throws(RPCError) -> IndexedReceipt {
        if let block = mined.decoded, recentBlocks[block.hash]?.hasOversizedReceipts != true,
            let receipts = try? indexedReceipts(of: block)
        {
            return receipts[mined.index]
        }
        let stored: IndexedReceipt? = try load { () throws(StorageError) in
            try BlockItems(store).receipt(at: mined.index, of: mined.block)
        }
        if let stored { return stored }
        try checkReceipts(of: mined.block)
        let number = mined.block.number
        if try load({ () throws(StorageError) in try number < store.historyStart() }) { try checkStored(number) }
        throw .failed("the receipt isn't available yet: the receipts of block \(number) are not in the database yet")
    }

    private func minedTransaction(at index: Int, of id: BlockID) throws(RPCError) -> MinedTransaction? {
        if let block: Block = try cachedOrPrefetchedBlock(id) {
            guard block.transactions.indices.contains(index) else { return nil }
            return MinedTransaction(
                transaction: block.transactions[index], index: index, block: id, header: block.header, decoded: block)
        }
        let transaction: Transaction? = try load { () throws(StorageError) in
            try BlockItems(store).transaction(at: index, of: id)
        }
        guard let transaction, let header: Header = try header(of: id) else { return nil }
        return MinedTransaction(transaction: transaction, index: index, block: id, header: header, decoded: nil)
    }

    private func cachedOrPrefetchedBlock(_ id: BlockID) throws(RPCError) -> Block? {
        if let block: Block = try cachedBlock(id) { return block }
        guard try isWithin(Self.prefetchedDepth, ofHead: id.number), let block: Block = try storedBlock(id)
        else { return nil }
        recentBlocks.insert(BlockCache.Entry(block))
        return block
    }
}

extension Transaction {
    /// Recovers the sender from the signature, in about 40 microseconds.
    ///
    /// - Parameter header: the header of the transaction's block; nil for a transaction in the pool.
    /// - Returns: nil if the signature is invalid.
    package func recoverSender(in header: Header?, config: ChainConfig) -> Address? {
        let allowsHighS: Bool = header.map { config.fork(number: $0.number, time: $0.timestamp) < .homestead } ?? false
        return try? sender(allowsHighS: allowsHighS)
    }
}
