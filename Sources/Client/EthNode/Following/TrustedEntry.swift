import Consensus
import SansIO
import Storage

/// Hands the trusted chain to the importer, one stretch at a time.
struct TrustedEntry: Sendable {
    static let diskPause = Duration.seconds(10)

    /// Whether the trusted chain has blocks that the local one lacks.
    private(set) var isPending = false
    private var isRunning = false
    /// When to try again after a failure of the disk.
    private(set) var deadline: Instant?
    /// The last block of a stretch from which nothing could join.
    private var tried: UInt64?

    /// There is a new trusted chain.
    mutating func found() { (isPending, tried) = (true, nil) }

    /// The local chain goes another way than the trusted one that is known.
    mutating func stop() { isPending = false }

    /// The stretch to take into the local chain now; nil if there is none, or if one is being taken.
    ///
    /// - Parameter end: the first block that must wait for its body.
    mutating func begin(_ joined: TrustedChain.Segment?, below end: UInt64, now: Instant) -> TrustedStretch? {
        if let deadline, deadline <= now { (self.deadline, isRunning) = (nil, false) }
        guard isPending, !isRunning, let joined, end > min(joined.low, joined.top.number) else { return nil }
        let last: UInt64 = min(joined.top.number, end - 1)
        guard last != tried else { return nil }
        isRunning = true
        return TrustedStretch(low: joined.low, last: last, top: joined.top.number)
    }

    /// The disk has failed while the stretch was taken.
    mutating func pause(until moment: Instant) { deadline = moment }

    /// The stretch was taken.
    ///
    /// - Parameter number: the number of the new head; nil if the head is the same.
    mutating func finish(_ stretch: TrustedStretch, newHead number: UInt64?, hasFailed: Bool) {
        isRunning = false
        if number == nil { tried = stretch.last }
        if hasFailed || (number ?? stretch.last) >= stretch.top { isPending = false }
    }
}
