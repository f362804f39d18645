package import StarlingBlocks
import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

// Whole blocks, with their senders and receipts. Recent ones are kept in `recentBlocks`.
extension ChainReader {
    /// Only blocks this close to the head are cached, so that a client that reads the history doesn't evict them.
    private static let cachedDepth: UInt64 = 128

    /// The block that a client names; nil if it is unknown.
    ///
    /// - Throws: `prunedHistory` if its body was pruned, or hasn't been backfilled.
    package func block(_ selector: BlockSelector) throws(RPCError) -> Block? {
        guard let id: BlockID = try selector.blockID(in: self) else { return nil }
        return try block(id: id)
    }

    /// Like `block(_:)`, for a block whose number and hash are known.
    package func block(id: BlockID) throws(RPCError) -> Block? {
        if let block: Block = try availableBlock(id) { return block }
        guard try header(of: id) != nil else { return nil }
        throw try missingBody(id.number)
    }

    /// Returns nil if the block is unknown, or its body is pruned or not downloaded yet.
    package func availableBlock(_ id: BlockID) throws(RPCError) -> Block? {
        if let block: Block = try cachedBlock(id) { return block }
        guard let block: Block = try storedBlock(id) else { return nil }
        if try isWithin(Self.cachedDepth, ofHead: id.number) { recentBlocks.insert(BlockCache.Entry(block)) }
        return block
    }

    /// The sender of each transaction of a stored block; nil for an invalid signature.
    ///
    /// - Complexity: if the senders aren't stored, this recovers them (about 40 microseconds each) and stores them.
    package func senders(of block: Block) -> [Address?] {
        guard !block.transactions.isEmpty else { return [] }
        if let cached: [Address?] = recentBlocks[block.hash]?.senders { return cached }
        let senders: [Address?] = SenderTable(store).read(of: block) { recoverSender(of: $0, in: block.header) }
        recentBlocks.update(block.hash) { $0.senders = senders }
        return senders
    }

    /// The receipts of a block.
    ///
    /// - Throws: an error if the store doesn't have them.
    package func receipts(of block: Block) throws(RPCError) -> [Receipt] {
        try indexedReceipts(of: block).map(\.receipt)
    }

    /// Like `receipts(of:)`, with each receipt's own gas and the index of its first log.
    package func indexedReceipts(of block: Block) throws(RPCError) -> [IndexedReceipt] {
        if let cached: [IndexedReceipt] = recentBlocks[block.hash]?.receipts { return cached }
        guard let stored = try load({ () throws(StorageError) in try store.receipts(of: block.id) }),
            stored.count == block.transactions.count
        else {
            // The genesis block is stored without receipts.
            if block.transactions.isEmpty { return [] }
            try checkReceipts(of: block.id)
            try checkStored(block.number)
            throw .failed("the receipts of block \(block.number) are not in the database yet")
        }
        let receipts: [IndexedReceipt] = IndexedReceipt.all(stored)
        recentBlocks.update(block.hash) { $0.receipts = receipts }
        return receipts
    }

    /// A block with its receipts; nil if it is unknown, or if `matches` is false for all of its logs.
    ///
    /// Full bloom filters match by chance, so the body is only read once a log has matched.
    package func block(
        _ id: BlockID, ifAnyLog matches: (Log) -> Bool
    ) throws(RPCError) -> (block: Block, receipts: [IndexedReceipt])? {
        var known: [IndexedReceipt]? = recentBlocks[id.hash]?.receipts
        let isCached: Bool = known != nil
        if !isCached {
            known = try load { () throws(StorageError) in try store.receipts(of: id).map(IndexedReceipt.all) }
        }
        guard known?.contains(where: { $0.receipt.logs.contains(where: matches) }) ?? true,
            let block: Block = try block(id: id)
        else { return nil }
        guard let known, known.count == block.transactions.count else { return (block, try indexedReceipts(of: block)) }
        if !isCached { recentBlocks.update(id.hash) { $0.receipts = known } }
        return (block, known)
    }

    package func header(of id: BlockID) throws(RPCError) -> Header? {
        try load { () throws(StorageError) in try store.header(number: id.number, hash: id.hash) }
    }

    /// Like `availableBlock`, without the cache.
    package func storedBlock(_ id: BlockID) throws(RPCError) -> Block? {
        try load { () throws(StorageError) in try ChainHistory(store).block(id) }
    }

    /// A known block from the cache; nil if it isn't there, or has been pruned since.
    func cachedBlock(_ id: BlockID) throws(RPCError) -> Block? {
        guard let block: Block = recentBlocks[id.hash]?.block else { return nil }
        return try load { () throws(StorageError) in try store.historyStart() } <= id.number ? block : nil
    }

    /// Whether fewer than `depth` canonical blocks follow this height.
    func isWithin(_ depth: UInt64, ofHead number: UInt64) throws(RPCError) -> Bool {
        try load { () throws(StorageError) in try store.canonicalHash(number &+ depth) } == nil
    }

    /// Throws an internal error if this node has executed a block, and lacks its receipts.
    func checkReceipts(of block: BlockID) throws(RPCError) {
        if isExecuted { try load { () throws(StorageError) in try ChainHistory(store).checkReceipts(of: block) } }
    }

    func missingBody(_ number: UInt64) throws(RPCError) -> RPCError {
        try checkStored(number)
        return .failed("header found, but block body is missing")
    }
}

extension SenderTable {
    /// Returns a block's stored senders, or else recovers and stores them. An unreadable record counts as missing.
    fileprivate func read(of block: Block, orRecover recover: (Transaction) -> Address?) -> [Address?] {
        if let stored: [Address] = try? self.senders(of: block.id), stored.count == block.transactions.count {
            return stored
        }
        let senders: [Address?] = block.transactions.map(recover)
        let valid: [Address] = senders.compactMap { $0 }
        // The response doesn't depend on this write, and the store reports a full or failing disk itself.
        if valid.count == senders.count { try? backfill(senders: valid, of: block.id) }
        return senders
    }
}

extension BlockSelector {
    /// Returns the block whose content a client requests; nil if it is unknown.
    ///
    /// During a sync, headers join the chain before their bodies. `latest` is then the newest block that can be returned.
    package func blockID(in chain: ChainReader) throws(RPCError) -> BlockID? {
        guard let id = try chain.id(self) else { return nil }
        switch self {
        case .latest, .pending:
            guard chain.recentBlocks[id.hash] == nil else { return id }
            return try chain.load { () throws(StorageError) in
                try ChainHistory(chain.store).newestBlock(withBodyUpTo: id)
            }
        default: return id
        }
    }
}
