import StarlingBlocks
package import StarlingEngines
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// Decides at a validator's start what it must wait for: **it signs only if its database has caught up with every record
/// of what its key has signed.** `SigningGate` then enforces the result.
package struct SigningRule: Sendable {
    /// The number and the timestamp of a block.
    package struct Head: Hashable, Sendable {
        let number: UInt64
        let timestamp: UInt64

        /// Whether the block was made after a Unix time. Blocks are accepted up to a second before their timestamp.
        func isNewer(than unixTime: UInt64) -> Bool { timestamp > unixTime &+ 1 }
    }

    /// The operator's assurance that no node has a block after this one.
    package struct Override: Sendable {
        /// For the owner of all nodes: the validator signs once it has a peer, and none is ahead.
        package static let atPeersHead: Override = .init(block: .max)

        package let block: UInt64
        /// Whether it may lower the record by more than one block.
        package let isForced: Bool

        package init(block: UInt64, isForced: Bool = true) {
            self.block = block
            self.isForced = isForced
        }
    }

    /// The number of blocks that a start searches for seals. If more are missing from the record, it assumes one.
    private static let searchDepth: UInt64 = 2_048

    let key: Address
    let head: Head
    /// Whether the key has signed the block with this number; true if its header is missing.
    let hasSigned: @Sendable (UInt64) throws(StorageError) -> Bool
    /// Whether the database was restored or rewound since a validator last started on it.
    package var isRestored: Bool = false
    package var override: Override?

    /// Returns the record to store before the node starts, given the database's record and those found outside it.
    package func record(
        from stored: SigningRecord?, _ found: [SignedHeight.Copy], unixTime: UInt64
    ) throws(StorageError) -> SigningRecord {
        let stored = stored?.withoutLock
        // A record belongs to a key. One that doesn't name its key could be anybody's once it has been restored.
        let own = stored?.ofAllKeys.first { $0.owner == key || $0.owner == nil && !isRestored }
        var record = own ?? SigningRecord()
        record.owner = key
        // The other process keeps raising its records, so the decision is left to a start without it.
        if found.contains(where: { $0.access == .locked }) { return record.locked(over: stored) }

        let isLost = found.isEmpty && record.height > 0
        // Earlier releases left the record at 0 until the validator had a peer.
        if own != nil, record.height == 0, record.since == 0, !isRestored { record.height = head.number }
        if record.since == 0 { record.since = unixTime }
        record.past = past(after: stored, unixTime: unixTime)
        // The first start after a restore may have had another key.
        let isStale =
            isRestored || own == nil && record.past.restoredAt > 0 && !head.isNewer(than: record.past.restoredAt)
        let isRolledBack = isStale || found.contains { $0.signed.height > record.height }
        record.height = found.map(\.signed.height).reduce(record.height, max)
        // A record that can't be written, or that another one or a seal exceeds, has missed signatures.
        let current = found.filter { $0.access == .writable && $0.signed.height == record.height }
        let isSealed = record.awaited == .newBlock ? false : try hasSeal(above: record.height)
        let isIncomplete = isLost || isSealed || isRolledBack && current.isEmpty
        let incompleteUntil = isIncomplete ? unixTime : current.compactMap(\.signed.incompleteUntil).max()
        if incompleteUntil != nil || isRolledBack && record.height > 0 {
            record.awaited = incompleteUntil == nil ? .signedHeight : .newBlock
            // The head's timestamp guards against a clock that is behind.
            record.since = max(incompleteUntil ?? unixTime, head.timestamp)
        }
        if !record.isWaiting { record.height = max(record.height, head.number) }
        record.resumeAfter =
            override?.isForced == false && record.signed.isFar(above: head.number) ? nil : override?.block
        return record
    }

    private func hasSeal(above height: UInt64) throws(StorageError) -> Bool {
        guard height < head.number else { return false }
        guard head.number - height <= Self.searchDepth else { return true }
        for number in (height + 1...head.number).reversed() where try hasSigned(number) { return true }
        return false
    }

    /// A restore outdates the records of the other keys.
    private func past(after stored: SigningRecord?, unixTime: UInt64) -> SigningRecord.Past {
        if isRestored { return SigningRecord.Past(restoredAt: max(unixTime, head.timestamp)) }
        guard let stored else { return SigningRecord.Past() }
        let others = stored.ofAllKeys.filter { $0.owner ?? key != key }.prefix(SigningRecord.Past.maxRecords)
        return SigningRecord.Past(restoredAt: stored.past.restoredAt, records: Array(others))
    }
}

extension SigningRule {
    package init(key: Address, _ rules: any ConsensusRules, _ chain: ChainStore) throws(StorageError) {
        guard let head = try chain.head() else { throw .damaged(reason: "the head block is missing") }
        self.init(key: key, head: head.header.signingHead) { (number) throws(StorageError) in
            try chain.header(number: number).map { rules.isSigned($0, by: key, needsProof: false) } ?? true
        }
    }
}

extension Header {
    var signingHead: SigningRule.Head { .init(number: number, timestamp: timestamp) }
}

extension ConsensusRules {
    /// Whether a key has signed a block that its node had built or judged.
    ///
    /// - Parameter needsProof: whether only a BFT seal counts. Otherwise the author of a block without such seals counts too.
    func isSigned(_ header: Header, by key: Address, needsProof: Bool) -> Bool {
        var isAuthor: Bool { (try? author(of: header)) == key }
        guard header.bft != nil else { return !needsProof && isAuthor }
        // Without instant finality, an engine may seal others' blocks without judging them.
        return (isFinalAtOnce || isAuthor) && header.bftSealers.contains(key)
    }
}
