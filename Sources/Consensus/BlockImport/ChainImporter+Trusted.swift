import StarlingBlocks
import StarlingConsensusAPI
import StarlingKeyValue
import StarlingPrimitives
package import StarlingSansIO
import StarlingStorage

/// The range of the trusted chain that may join the local chain. The *trusted chain* consists of a block from a trusted
/// source, such as a checkpoint or a consensus client, and its ancestors.
package struct TrustedStretch: Hashable, Sendable {
    /// The number of the lowest block that the local chain lacked when the trusted chain was found.
    package var low: UInt64
    /// The number of the highest block that may join now.
    package var last: UInt64
    /// The number of the trusted block itself.
    package var top: UInt64

    package init(low: UInt64, last: UInt64, top: UInt64) { (self.low, self.last, self.top) = (low, last, top) }
}

// Blocks of the trusted chain are stored before they join the local chain: always their headers, and their bodies if
// the node keeps them.
extension ChainImporter {
    /// The limits of one call, in blocks and in transactions. A branch that replaces canonical blocks may exceed them.
    private static let maxTrustedBlocks = 1_024
    private static let maxTrustedTransactions = 16_384
    /// The maximum number of blocks that one call executes.
    private static let maxExecutedBlocks = 64

    /// Moves the local chain along the trusted one, in one atomic batch if blocks aren't executed.
    ///
    /// The head never moves back for a branch that is only partly stored. Call this again until the outcome has no new
    /// head.
    ///
    /// - Complexity: O(blocks): about 1,024 at most, unless more must leave the chain.
    package func follow(_ stretch: TrustedStretch, now: Instant) -> ImportOutcome {
        var outcome = ImportOutcome()
        var number = stretch.low
        do throws(ImportError.Reason) {
            guard let current = try reading({ () throws(StorageError) in try chain.head() }) else { return outcome }
            let first = try reading { () throws(StorageError) in try firstMissing(stretch, current) }
            guard first <= stretch.last, first > current.number || stretch.last >= min(stretch.top, current.number)
            else { return outcome }
            number = first
            let dropped = current.number >= first ? current.number - first + 1 : 0
            // Blocks without bodies join as headers, and the state follows later.
            let isExecuted: Bool = try reading { () throws(StorageError) in
                guard executor != nil, let hash = try chain.trustedHash(first) else { return false }
                return try chain.hasRecord(in: .bodies, number: first, hash: hash)
            }
            let limit = UInt64(isExecuted ? Self.maxExecutedBlocks : Self.maxTrustedBlocks)
            let last = min(stretch.last, first + max(limit, dropped))
            if dropped > 0 { try checkReorg(to: first...last) }
            guard !isExecuted else { return try execute(first...last, now: now) }
            try move(first...last, from: current, &outcome, &number, now: now)
        } catch {
            let hash: Hash32 = (try? chain.trustedHash(number)) ?? .zero
            // The batch wasn't written.
            outcome = ImportOutcome()
            outcome.failure = ImportFailure(index: 0, error: ImportError(number: number, hash: hash, reason: error))
        }
        return outcome
    }

    private func checkReorg(to numbers: ClosedRange<UInt64>) throws(ImportError.Reason) {
        guard let reexecution = Reexecution(self) else { return }
        let number = numbers.lowerBound - 1
        let (hash, branch) = try reading { () throws(StorageError) in
            (try chain.canonicalHash(number), try chain.trustedHashes(from: number + 1, limit: numbers.count))
        }
        if let hash { try reexecution.checkReorg(at: BlockID(number: number, hash: hash), branch: branch) }
    }

    /// The number of the first block of the trusted chain that the local one lacks.
    private func firstMissing(_ stretch: TrustedStretch, _ current: ChainHead) throws(StorageError) -> UInt64 {
        var first = min(current.number, stretch.top) + 1
        while first > stretch.low, let trusted = try chain.trustedHash(first - 1),
            try chain.canonicalHash(first - 1) != trusted
        {
            first -= 1
        }
        return first
    }

    private func move(
        _ numbers: ClosedRange<UInt64>, from current: ChainHead, _ outcome: inout ImportOutcome, _ number: inout UInt64,
        now: Instant
    ) throws(ImportError.Reason) {
        var batch = WriteBatch()
        let parent = try reading { () throws(StorageError) in
            try chain.canonicalHash(numbers.lowerBound - 1).flatMap { (hash) throws(StorageError) in
                try chain.head(hash)
            }
        }
        guard var parent else { return }
        if numbers.lowerBound <= current.number {
            try drop(numbers.lowerBound...current.number, parent, &batch, &outcome)
        }
        let hashes = try reading { () throws(StorageError) in
            try chain.trustedHashes(from: numbers.lowerBound, limit: numbers.count)
        }
        var transactions = 0
        var gap: ClosedRange<UInt64>?
        for hash in hashes {
            number = parent.number + 1
            guard transactions < Self.maxTrustedTransactions || number <= current.number,
                let header = try reading({ () throws(StorageError) in try chain.header(number: number, hash: hash) })
            else { break }
            do throws(ConsensusError) {
                try rules.checkAndVerify(header, parent: parent, chain: chain, config: config, now: now)
            } catch {
                throw .header(error)
            }
            guard let total = parent.totalDifficulty.adding(header.difficulty) else {
                throw .header(.brokenRule(.totalDifficulty))
            }
            let body = try reading { () throws(StorageError) in try chain.body(number: number, hash: hash) }
            batch.putCanonical(header, hash: hash, totalDifficulty: total, transactions: body?.transactions ?? [])
            transactions += body?.transactions.count ?? 0
            if body == nil { gap = (gap?.lowerBound ?? number)...number }
            parent = ChainHead(hash: hash, header: header, totalDifficulty: total)
            outcome.imported.append(parent)
        }
        guard !outcome.imported.isEmpty else {
            outcome = ImportOutcome()
            return
        }
        batch.putHead(parent.hash)
        try reading { () throws(StorageError) in
            if let gap { try ChainHistory(chain).addGap(gap, to: &batch) }
            if parent.number < current.number {
                try ChainHistory(chain).endPrunedRange(at: parent.number + 1, in: &batch)
            }
            try chain.store.write(batch, durable: false)
        }
        outcome.newHead = parent
    }

    /// Removes blocks from the canonical chain.
    private func drop(
        _ numbers: ClosedRange<UInt64>, _ parent: ChainHead, _ batch: inout WriteBatch, _ outcome: inout ImportOutcome
    ) throws(ImportError.Reason) {
        outcome.abandonedFinalized = try reading { () throws(StorageError) in
            try Reorganization.lowerFinality(to: BlockID(number: parent.number, hash: parent.hash), in: &batch, chain)
        }
        guard outcome.abandonedFinalized == nil || mayLeaveFinalized else { throw .finalized }
        for number in numbers {
            let body = try reading { () throws(StorageError) in
                try chain.canonicalHash(number).flatMap { (hash) throws(StorageError) in
                    try chain.body(number: number, hash: hash)
                }
            }
            batch.deleteCanonical(number, transactions: body?.transactions ?? [])
        }
        outcome.droppedBlocks = numbers.count
    }

    /// Imports and executes the blocks, and makes the last one the head regardless of the fork choice rule.
    private func execute(_ numbers: ClosedRange<UInt64>, now: Instant) throws(ImportError.Reason) -> ImportOutcome {
        let hashes = try reading { () throws(StorageError) in
            try chain.trustedHashes(from: numbers.lowerBound, limit: numbers.count)
        }
        var run = ImportRun(importer: self, known: .checkedBodies, now: now)
        // One block at a time, because a branch can be too long to fit in memory.
        for (index, hash) in hashes.enumerated() {
            let number = numbers.lowerBound + UInt64(index)
            do throws(ImportError.Reason) {
                let (header, body) = try reading { () throws(StorageError) in
                    (try chain.header(number: number, hash: hash), try chain.body(number: number, hash: hash))
                }
                guard let header, let body else { break }
                try run.add(Block(header: header, body: body), durable: false)
            } catch {
                let error = ImportError(number: number, hash: hash, reason: error)
                run.outcome.failure = ImportFailure(index: index, error: error)
                break
            }
        }
        var outcome = run.finish()
        guard outcome.failure == nil, let last = outcome.imported.last, outcome.newHead?.hash != last.hash else {
            return outcome
        }
        let move = setHead(last.hash, now: now)
        outcome.newHead = move.newHead ?? outcome.newHead
        outcome.droppedBlocks += move.droppedBlocks
        outcome.abandonedFinalized = move.abandonedFinalized ?? outcome.abandonedFinalized
        outcome.droppedTransactions += move.droppedTransactions
        outcome.addedTransactions += move.addedTransactions
        outcome.failure = move.failure
        return outcome
    }

    private func reading<Value>(_ body: () throws(StorageError) -> Value) throws(ImportError.Reason) -> Value {
        do throws(StorageError) { return try body() } catch { throw .storage(error) }
    }
}
