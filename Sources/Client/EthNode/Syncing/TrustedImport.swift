import StarlingBlocks
import StarlingEngines
import StarlingSansIO
import StarlingStorage

/// Schedules the import of the trusted chain (see `TrustedStretch`), one range at a time.
struct TrustedImport: Sendable {
    static let diskRetryDelay = Duration.seconds(10)

    /// Whether the trusted chain has blocks that the local one lacks.
    private(set) var isPending = false
    private var isRunning = false
    /// Whether the trusted chain has changed during the running import.
    private var isOutdated: Bool = false
    /// When to retry after a disk failure.
    private(set) var deadline: Instant?
    /// The last block of a range whose import made no progress.
    private var tried: UInt64?

    /// Starts importing a new trusted chain.
    mutating func start() {
        isPending = true
        tried = nil
        isOutdated = true
    }

    /// Abandons the trusted chain, because the fork choice has selected another head.
    ///
    /// - Parameter hasCancelled: whether the range from `begin` was dropped before its import started.
    mutating func stop(hasCancelled: Bool) {
        isPending = false
        if hasCancelled { isRunning = false }
    }

    /// Returns the range to import now; nil if there is none, or if an import is running.
    ///
    /// - Parameter end: the first block whose body is still missing.
    mutating func begin(_ joined: TrustedChain.Segment?, below end: UInt64, now: Instant) -> TrustedStretch? {
        if let deadline, deadline <= now { (self.deadline, isRunning) = (nil, false) }
        guard isPending, !isRunning, let joined, end > min(joined.low, joined.top.number) else { return nil }
        let last = min(joined.top.number, end - 1)
        guard last != tried else { return nil }
        isRunning = true
        isOutdated = false
        return TrustedStretch(low: joined.low, last: last, top: joined.top.number)
    }

    /// Pauses after a disk failure.
    mutating func pause(until moment: Instant) { deadline = moment }

    /// Completes the import of a range.
    ///
    /// - Parameter number: the number of the new head; nil if the head is the same.
    mutating func finish(_ stretch: TrustedStretch, newHead number: UInt64?, hasFailed: Bool) {
        isRunning = false
        guard !isOutdated else { return }
        if number == nil { tried = stretch.last }
        if hasFailed || (number ?? stretch.last) >= stretch.top { isPending = false }
    }
}
