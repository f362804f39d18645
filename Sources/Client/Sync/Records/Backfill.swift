package import StarlingSansIO
import StarlingStorage

/// Decides which history the downloads fetch, newest first, independently of the blocks at the head: the bodies and receipts
/// of a gap, and the access lists of recent blocks that an executing node has skipped.
///
/// Access lists have their own range, because peers keep them for a shorter time, and some serve none.
package struct Backfill: Sendable {
    private enum Lists {
        /// The state isn't at the head yet.
        case waiting
        /// Execution stores the lists of all later blocks.
        case running(WantedBlocks)
        case complete
    }

    /// The most blocks whose bodies and access lists a consensus client must be able to read from this node, to serve its
    /// own peers: the current epoch and `HISTORY_PRUNE_EPOCHS` before it (EIP-4444, EIP-7928).
    package static let requiredBlocks: UInt64 = (14_299 + 1) * 32
    /// Above every block, so that a newest-first scan restarts from the top of its range.
    private static let top: UInt64 = .max - 1

    /// The blocks to download; empty while it pauses.
    private var range: Range<UInt64> = 0..<0
    private var lists: Lists = .waiting
    /// See `SyncFacts.isDiskLow`.
    package private(set) var isDiskLow: Bool = false

    package init() {}

    /// The newest blocks of the range whose bodies and receipts are downloaded but not yet indexed.
    package func downloaded(by downloads: Downloads) -> Range<UInt64> {
        guard !range.isEmpty, let body = downloads.records[.oldBodies].firstMissing,
            let receipt = downloads.records[.oldReceipts].firstMissing
        else { return 0..<0 }
        return (max(body, receipt) + 1 ..< .max).clamped(to: range)
    }

    /// Sets the blocks to download. Progress is kept if the new range overlaps the old one and its upper bound
    /// doesn't increase.
    ///
    /// - Returns: whether the range has changed.
    package mutating func setRange(_ range: Range<UInt64>, _ downloads: inout Downloads, now: Instant) -> Bool {
        guard range != self.range, !range.isEmpty || !self.range.isEmpty else { return false }
        let needsRescan = !range.overlaps(self.range) || range.upperBound > self.range.upperBound
        self.range = range
        update(needsRescan: needsRescan, &downloads, now)
        return true
    }

    /// Looks up the whole range again, because a reorganization has replaced some of its blocks, or a file has supplied them.
    package func restart(_ downloads: inout Downloads, now: Instant) { update(needsRescan: true, &downloads, now) }

    private func update(needsRescan: Bool, _ downloads: inout Downloads, _ now: Instant) {
        let wanted = WantedBlocks(first: range.lowerBound, last: range.last ?? 0)
        for kind in [DownloadKind.oldBodies, .oldReceipts] {
            downloads.records[kind].wantedChanged(
                to: wanted, changed: needsRescan ? Self.top : nil, now: now, &downloads.scheduler)
        }
    }

    // MARK: Access lists

    /// Starts the download of access lists, narrows it as old blocks leave the window, or ends it. Call it while the state is
    /// at the head.
    ///
    /// - Parameter floor: the oldest block whose history is wanted.
    /// - Returns: whether anything has changed.
    package mutating func updateLists(head: UInt64, floor: UInt64, _ downloads: inout Downloads, now: Instant) -> Bool {
        guard !isDiskLow else { return false }
        var wanted = WantedBlocks(first: max(floor, head - min(head, Self.requiredBlocks) + 1), last: head)
        switch lists {
        case .waiting where head > 0:
            downloads.records[.oldAccessLists].wantedChanged(
                to: wanted, changed: Self.top, now: now, &downloads.scheduler)
        case .running(let earlier) where downloads.records[.oldAccessLists].firstMissing ?? .max < earlier.first:
            lists = .complete
            downloads.outbox.append(.run(Self.recordingLists(of: earlier)))
            return true
        case .running(let earlier) where wanted.first > earlier.first:
            wanted.last = earlier.last
            downloads.records[.oldAccessLists].wantedChanged(to: wanted, now: now, &downloads.scheduler)
        case .waiting, .running, .complete: return false
        }
        lists = .running(wanted)
        return true
    }

    /// Stops the download of access lists while the disk is low. The plan stops that of bodies and receipts.
    package mutating func setDiskLow(_ isLow: Bool, _ downloads: inout Downloads, now: Instant) {
        isDiskLow = isLow
        for kind in Downloads.recordKinds where kind.isBackfill { downloads.records[kind].isDiskLow = isLow }
        guard isLow else { return }
        downloads.records[.oldAccessLists].wantedChanged(
            to: WantedBlocks(first: 1, last: 0), changed: Self.top, now: now, &downloads.scheduler)
        if case .running = lists { lists = .waiting }
    }

    /// Looks for missing access lists again, because a downloaded state has skipped blocks.
    package mutating func restartLists() { lists = .waiting }

    /// Returns a job that records that these blocks have their lists, so that later searches skip them.
    private static func recordingLists(of blocks: WantedBlocks) -> DownloadJob {
        DownloadJob(name: "backfill history", isBackground: true) { chain in
            // If this fails, the next start searches again.
            try? ChainHistory(chain).setBackfilledAccessLists(blocks.first..<blocks.first + blocks.count)
            return .accessListsBackfilled
        }
    }
}
