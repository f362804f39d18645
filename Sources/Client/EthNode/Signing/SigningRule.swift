package import Primitives

/// Decides at a validator's start what it must wait for: **it signs only if its database has caught up with every record
/// of what its key has signed.** `SigningGate` then enforces the result.
package struct SigningRule: Sendable {
    /// The number and the timestamp of a block.
    package struct Head: Hashable, Sendable {
        package let number: UInt64
        package let timestamp: UInt64

        package init(number: UInt64, timestamp: UInt64) {
            self.number = number
            self.timestamp = timestamp
        }
    }

    package let key: Address
    package let isFinalAtOnce: Bool
    package let head: Head
    /// Whether the database was restored or rewound since a validator last started on it.
    package var isRestored: Bool = false
    /// The operator's assurance that no node has a block after this one.
    package var resumeAfter: UInt64?

    package init(key: Address, isFinalAtOnce: Bool, head: Head) {
        self.key = key
        self.isFinalAtOnce = isFinalAtOnce
        self.head = head
    }

    /// Returns the record to store before the node starts.
    ///
    /// - Parameters:
    ///   - stored: the record in the database.
    ///   - found: the records that exist outside it.
    package func record(from stored: SigningRecord?, _ found: [SignedHeight.Copy], unixTime: UInt64) -> SigningRecord {
        let stored = stored?.withoutLock
        // A record belongs to a key. One that doesn't name its key could be anybody's once it has been restored.
        let own = stored?.ofAllKeys.first { $0.owner == key || $0.owner == nil && !isRestored }
        var record = own ?? SigningRecord()
        record.owner = key
        // The other process keeps raising its records, so the decision is left to a start without it.
        if isFinalAtOnce, found.contains(where: { $0.access == .locked }) { return record.locked(over: stored) }

        record.isLocked = false
        record.past = past(after: stored, unixTime: unixTime)
        // The first start after a restore may have had another key.
        let isStale =
            isRestored || own == nil && record.past.restoredAt > 0 && !head.isNewer(than: record.past.restoredAt)
        record.resumeAfter = resumeAfter
        // Release 0.3.0 didn't store when a wait for the signed height began.
        if record.awaited == .signedHeight, record.since == 0 { record.since = unixTime }

        let copies = found.filter { $0.access != .locked }
        guard let outside = copies.map(\.signed.height).max() else {
            if isStale || record.height > 0 { return waiting(record, for: .newBlock, since: unixTime) }
            // A first start. If the database has blocks, nothing shows that no peer has them too.
            if own == nil { record.height = head.number }
            return record
        }
        let isRolledBack = isStale || outside > record.height
        record.height = max(record.height, outside)
        // A record that can't be written, or that another one exceeds, has missed signatures.
        let current = copies.filter { $0.access == .writable && $0.signed.height == record.height }
        // A record of 0 says that no peer has had the blocks of its own database, and nothing about those of another.
        let isOwnDatabase = stored.map { $0.owner ?? key == key && $0.height == 0 } ?? false
        if isRolledBack, current.isEmpty || outside == 0 && !isOwnDatabase {
            return waiting(record, for: .newBlock, since: unixTime)
        }
        if let until = current.compactMap(\.signed.incompleteUntil).max() {
            return waiting(record, for: .newBlock, since: until)
        }
        return isRolledBack ? waiting(record, for: .signedHeight, since: unixTime) : record
    }

    /// A restore outdates the records of the other keys.
    private func past(after stored: SigningRecord?, unixTime: UInt64) -> SigningRecord.Past {
        if isRestored { return SigningRecord.Past(restoredAt: max(unixTime, head.timestamp)) }
        guard let stored else { return SigningRecord.Past() }
        let others = stored.ofAllKeys.filter { $0.owner ?? key != key }.prefix(SigningRecord.Past.maxRecords)
        return SigningRecord.Past(restoredAt: stored.past.restoredAt, records: Array(others))
    }

    private func waiting(_ record: SigningRecord, for evidence: SigningRecord.Evidence, since: UInt64) -> SigningRecord
    {
        var record = record
        record.awaited = evidence == .signedHeight && record.height == 0 ? .unneeded : evidence
        // The head's timestamp guards against a clock that is behind.
        record.since = max(since, head.timestamp)
        return record
    }
}
