package import StarlingBlocks
package import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

/// Keeps track of which canonical blocks have their history: body, receipts and entries in the transaction index.
///
/// The methods that write must not run concurrently with an import.
package struct ChainHistory: Sendable {
    /// The maximum number of transactions that one call of `closeGap` indexes, so that it doesn't delay imports for
    /// long.
    private static let maxIndexed: Int = 16_384

    private let chain: ChainStore

    package init(_ chain: ChainStore) { self.chain = chain }

    /// Returns the stored gaps; nil if this database has never recorded any.
    package func gaps() throws(StorageError) -> HistoryGaps? { try HistoryGaps(chain.store) }

    /// Returns the first block from which all canonical blocks have their history.
    package func firstCompleteBlock() throws(StorageError) -> UInt64 { try chain.store.firstCompleteBlock() }

    /// The canonical blocks that backfill has found complete: each has its access list, or needs none.
    package func backfilledAccessLists() throws(StorageError) -> Range<UInt64> {
        let key = Schema.accessListsStartKey
        guard let bytes = try chain.store.get(key, in: .metadata) else { return 0..<0 }
        guard let start = Schema.number(bytes) else { throw .malformedRecord(.metadata, key: key, .invalidValue) }
        return start..<max(start, try chain.firstMissing(in: .accessLists))
    }

    package func setBackfilledAccessLists(_ blocks: Range<UInt64>) throws(StorageError) {
        var batch = WriteBatch()
        batch.put(.metadata, Schema.accessListsStartKey, Schema.numberKey(blocks.lowerBound))
        batch.put(firstMissing: blocks.upperBound, in: .accessLists)
        try chain.store.write(batch, durable: false)
    }

    /// Returns nil if the block is unknown, or if its body is pruned, not downloaded yet, or on a side branch and absent.
    package func block(_ id: BlockID) throws(StorageError) -> Block? {
        guard let bytes = try chain.store.history(in: .bodies, of: id),
            let header = try chain.header(number: id.number, hash: id.hash)
        else { return nil }
        do throws(RLPError) { return Block(header: header, body: try BlockBody(rlp: bytes)) } catch {
            throw .malformedRecord(.bodies, key: Schema.blockKey(id.number, id.hash), error)
        }
    }

    /// Throws `damaged` if a block lacks the receipts of its execution. Call it only on a node that executes blocks.
    package func checkReceipts(of block: BlockID) throws(StorageError) {
        _ = try chain.store.history(in: .receipts, of: block)
    }

    /// Returns `head`, unless it is in a gap and lacks its body. In that case, returns the block before the gap if that
    /// has a body, and otherwise the genesis block.
    package func newestBlock(withBodyUpTo head: BlockID) throws(StorageError) -> BlockID {
        guard let gap = try gaps()?.ranges.first(where: { $0.contains(head.number) }) else { return head }
        for number in [head.number, max(gap.lowerBound, 1) - 1, 0] {
            guard let hash = try chain.canonicalHash(number),
                try chain.hasRecord(in: .bodies, number: number, hash: hash)
            else { continue }
            return BlockID(number: number, hash: hash)
        }
        return head
    }

    /// Records that a batch makes blocks canonical without their bodies. Pruned blocks aren't a gap.
    package func addGap(_ numbers: ClosedRange<UInt64>, to batch: inout WriteBatch) throws(StorageError) {
        let start: UInt64 = max(numbers.lowerBound, try chain.historyStart())
        guard start <= numbers.upperBound else { return }
        var gaps: HistoryGaps = try self.gaps() ?? HistoryGaps()
        gaps.insert(start..<numbers.upperBound + 1)
        batch.put(gaps)
    }

    /// Returns whether blocks above the head count as pruned, as after a rewind by an earlier release.
    package func isPrunedAboveHead() throws(StorageError) -> Bool {
        let start = try chain.historyStart()
        guard start > 1, let head = try chain.head() else { return false }
        return start - 1 > head.number
    }

    /// Repairs the pruned range if `isPrunedAboveHead`, and does nothing otherwise. The node must be stopped.
    package func repairPrunedRange() throws(StorageError) {
        guard try isPrunedAboveHead(), let head = try chain.head() else { return }
        var start = head.number + 1
        // Blocks that were imported after the rewind have their history.
        while start > 1, let hash = try chain.canonicalHash(start - 1),
            try chain.hasRecord(in: .bodies, number: start - 1, hash: hash),
            try chain.hasRecord(in: .receipts, number: start - 1, hash: hash)
        {
            start -= 1
        }
        var batch = WriteBatch()
        try endPrunedRange(at: start, in: &batch)
        if var gaps = try self.gaps() {
            gaps.remove((head.number + 1)..<UInt64.max)
            batch.put(gaps)
        }
        try chain.store.write(batch, durable: true)
    }

    /// Records that no block from `start` on is pruned, because other blocks take those numbers.
    package func endPrunedRange(at start: UInt64, in batch: inout WriteBatch) throws(StorageError) {
        guard try chain.historyStart() > start else { return }
        batch.put(.metadata, Schema.historyKey, Schema.numberKey(start > 1 ? start : 0))
        for column in [Column.bodies, .receipts, .accessLists] {
            if try chain.firstMissing(in: column) > start { batch.put(firstMissing: start, in: column) }
        }
    }

    /// Turns the pruned blocks from `first` on into a gap, so that their history can be stored again. The node must be
    /// stopped.
    package func reopen(from first: UInt64) throws(StorageError) {
        try repairPrunedRange()
        let (first, start): (UInt64, UInt64) = (max(1, first), try chain.historyStart())
        guard first < start, let head = try chain.head() else { return }
        var (gaps, batch): (HistoryGaps, WriteBatch) = (try adopt(head: head), WriteBatch())
        gaps.insert(first..<start)
        batch.put(gaps)
        batch.put(.metadata, Schema.historyKey, Schema.numberKey(first > 1 ? first : 0))
        try chain.store.write(batch, durable: false)
    }

    /// Indexes the transactions of backfilled blocks, newest first, and removes those blocks from the gaps.
    ///
    /// - Returns: false if it stopped at a block without body or receipts.
    package func closeGap(_ numbers: Range<UInt64>) throws(StorageError) -> Bool {
        var batch: WriteBatch = WriteBatch()
        var (low, indexed, isComplete): (UInt64, Int, Bool) = (numbers.upperBound, 0, true)
        while low > numbers.lowerBound, indexed < Self.maxIndexed {
            // After a reorganization a gap may reach above the head.
            if let hash = try chain.canonicalHash(low - 1) {
                guard let body = try chain.body(number: low - 1, hash: hash),
                    try chain.hasRecord(in: .receipts, number: low - 1, hash: hash)
                else {
                    isComplete = false
                    break
                }
                if try !isIndexed(body, of: hash) { batch.index(body.transactions, of: low - 1) }
                // Each block counts as four more transactions, so that empty blocks reach the limit too.
                indexed += body.transactions.count + 4
            }
            low -= 1
        }
        var gaps: HistoryGaps = try self.gaps() ?? HistoryGaps()
        gaps.remove(low..<numbers.upperBound)
        batch.put(gaps)
        try chain.store.write(batch, durable: false)
        return isComplete
    }

    /// Checking the last transaction is enough, because a downloaded body is indexed in one batch.
    private func isIndexed(_ body: BlockBody, of hash: Hash32) throws(StorageError) -> Bool {
        guard let last = body.transactions.last, let location = try chain.transactionLocation(last.hash) else {
            return false
        }
        return location.blockHash == hash && location.index == body.transactions.count - 1
    }

    /// Returns the gaps. If the database is from a release that didn't record them, first derives and stores them.
    ///
    /// Those releases didn't index backfilled transactions, and could mix two branches in a reorganization across blocks
    /// without bodies.
    ///
    /// - Complexity: reads all canonical headers if the database may have such damage.
    package func adopt(head: ChainHead) throws(StorageError) -> HistoryGaps {
        if let gaps = try self.gaps() { return gaps }
        var (gaps, batch): (HistoryGaps, WriteBatch) = (HistoryGaps(), WriteBatch())
        let start: UInt64 = try chain.historyStart()
        let hasBody: Bool = try chain.hasRecord(in: .bodies, number: head.number, hash: head.hash)
        if head.number >= max(1, start), try !chain.trustedChain().segments.isEmpty || !hasBody {
            gaps.insert(max(1, start)..<head.number + 1)
        }
        if start > 0 || !gaps.ranges.isEmpty { try relinkCanonicalChain(to: head, &batch) }
        batch.put(gaps)
        try chain.store.write(batch, durable: false)
        return gaps
    }

    /// Rewrites the canonical hashes and the transaction index to match the ancestors of `head`.
    private func relinkCanonicalChain(to head: ChainHead, _ batch: inout WriteBatch) throws(StorageError) {
        var number: UInt64 = head.number + 1
        while try chain.canonicalHash(number) != nil {
            batch.deleteCanonical(number, transactions: [])
            number += 1
        }
        var child: Header = head.header
        var added: WriteBatch = WriteBatch()
        while child.number > 1, let parent = try chain.header(number: child.number - 1, hash: child.parentHash) {
            if let wrong = try chain.canonicalHash(parent.number), wrong != child.parentHash {
                let old: BlockBody? = try chain.body(number: parent.number, hash: wrong)
                let new: BlockBody? = try chain.body(number: parent.number, hash: child.parentHash)
                batch.deleteCanonical(parent.number, transactions: old?.transactions ?? [])
                added.put(canonical: child.parentHash, number: parent.number, new?.transactions ?? [])
            }
            child = parent
        }
        batch.append(added)
    }
}
