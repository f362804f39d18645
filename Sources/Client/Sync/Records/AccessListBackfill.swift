import KeyValue
package import SansIO
import Storage

/// Downloads the access lists of recent blocks that an executing node has skipped, newest first.
///
/// It is separate from `Backfill` because peers keep lists for a shorter time than bodies, and some serve none.
package struct AccessListBackfill: Sendable {
    /// The number of blocks for which EIP-7928 requires nodes to keep the lists: 3,533 epochs.
    static let retention: UInt64 = 3_533 * 32

    private enum Phase {
        /// The state isn't at the head yet.
        case waiting
        /// Execution stores the lists of all later blocks.
        case running(WantedBlocks)
        case complete
    }

    var downloader = RecordDownloader(.accessLists, order: .newestFirst)
    private var phase: Phase = .waiting

    /// Looks for missing lists again, because a downloaded state has skipped blocks.
    package mutating func restart() { phase = .waiting }

    /// Starts the download, or narrows it as old blocks leave the window. Call it while the state is at the head.
    ///
    /// - Parameter floor: the oldest block whose history is wanted.
    /// - Returns: whether the wanted blocks have changed.
    package mutating func update(head: UInt64, floor: UInt64, now: Instant) -> Bool {
        let first = max(floor, head - min(head, Self.retention) + 1)
        switch phase {
        case .waiting where head > 0: setWanted(WantedBlocks(first: first, last: head), isNew: true, now)
        case .running(let wanted) where first > wanted.first:
            setWanted(WantedBlocks(first: first, last: wanted.last), isNew: false, now)
        case .waiting, .running, .complete: return false
        }
        return true
    }

    private mutating func setWanted(_ wanted: WantedBlocks, isNew: Bool, _ now: Instant) {
        phase = .running(wanted)
        downloader.wantedChanged(to: wanted, changed: isNew ? .max - 1 : nil, now: now)
    }

    /// Once no list is missing, returns a job that records this, so that later searches skip these blocks.
    mutating func finish() -> DownloadJob? {
        guard case .running(let wanted) = phase, let missing = downloader.firstMissing, missing < wanted.first else {
            return nil
        }
        phase = .complete
        return DownloadJob(name: "backfill history", isBackground: true) { chain in
            var batch = WriteBatch()
            batch.put(firstMissing: wanted.last + 1, in: .accessLists)
            // If this fails, the next start searches again.
            try? chain.store.write(batch, durable: false)
            return .accessListsBackfilled
        }
    }
}
