package import SansIO

/// Downloads the bodies and receipts of a gap in the history, newest first, independently of the blocks at the head.
package struct Backfill: Sendable {
    var bodies: RecordDownloader = RecordDownloader(.bodies, order: .newestFirst)
    var receipts: RecordDownloader = RecordDownloader(.receipts, order: .newestFirst)
    /// The blocks to download; empty while it pauses.
    private var range: Range<UInt64> = 0..<0

    /// The blocks at the top of the range that have both records, and wait for their index.
    package var downloaded: Range<UInt64> {
        guard !range.isEmpty, let body = bodies.firstMissing, let receipt = receipts.firstMissing else { return 0..<0 }
        return (max(body, receipt) + 1 ..< .max).clamped(to: range)
    }

    /// Sets the blocks to download. Progress is kept while only the top of the range falls.
    ///
    /// - Returns: whether the range has changed.
    @discardableResult
    package mutating func setRange(_ range: Range<UInt64>, now: Instant) -> Bool {
        guard range != self.range, !range.isEmpty || !self.range.isEmpty else { return false }
        let isNew: Bool = !range.overlaps(self.range) || range.upperBound > self.range.upperBound
        self.range = range
        update(restarts: isNew, now)
        return true
    }

    /// Looks up the whole range again, because a reorganization has replaced some of its blocks, or a file has supplied them.
    package mutating func restart(now: Instant) { update(restarts: true, now) }

    private mutating func update(restarts: Bool, _ now: Instant) {
        let wanted: WantedBlocks = WantedBlocks(first: range.lowerBound, last: range.last ?? 0)
        bodies.wantedChanged(to: wanted, changed: restarts ? .max - 1 : nil, now: now)
        receipts.wantedChanged(to: wanted, changed: restarts ? .max - 1 : nil, now: now)
    }
}
