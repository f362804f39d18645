package import SansIO

/// Downloads the bodies and receipts of a gap in the history, newest first, independently of the blocks at the head.
package struct Backfill: Sendable {
    var bodies: RecordDownloader = RecordDownloader(.bodies, order: .newestFirst)
    var receipts: RecordDownloader = RecordDownloader(.receipts, order: .newestFirst)
    /// The blocks to download; empty while it pauses.
    private var range: Range<UInt64> = 0..<0

    /// The newest blocks of the range whose bodies and receipts are downloaded but not yet indexed.
    package var downloaded: Range<UInt64> {
        guard !range.isEmpty, let body = bodies.firstMissing, let receipt = receipts.firstMissing else { return 0..<0 }
        return (max(body, receipt) + 1 ..< .max).clamped(to: range)
    }

    /// Sets the blocks to download. Progress is kept if the new range overlaps the old one and its upper bound
    /// doesn't increase.
    ///
    /// - Returns: whether the range has changed.
    @discardableResult
    package mutating func setRange(_ range: Range<UInt64>, now: Instant) -> Bool {
        guard range != self.range, !range.isEmpty || !self.range.isEmpty else { return false }
        let needsRescan: Bool = !range.overlaps(self.range) || range.upperBound > self.range.upperBound
        self.range = range
        update(needsRescan: needsRescan, now)
        return true
    }

    /// Looks up the whole range again, because a reorganization has replaced some of its blocks, or a file has supplied them.
    package mutating func restart(now: Instant) { update(needsRescan: true, now) }

    private mutating func update(needsRescan: Bool, _ now: Instant) {
        let wanted: WantedBlocks = WantedBlocks(first: range.lowerBound, last: range.last ?? 0)
        // `.max - 1` is above every block, so the newest-first scan restarts from the top of the range.
        bodies.wantedChanged(to: wanted, changed: needsRescan ? .max - 1 : nil, now: now)
        receipts.wantedChanged(to: wanted, changed: needsRescan ? .max - 1 : nil, now: now)
    }
}
