import DequeModule
package import StarlingSansIO

/// Measures the rate of a download over the last minute.
///
/// An average since the start would hide that a download has become slow, or has stalled.
package struct ProgressMeter: Sendable {
    private static let window = Duration.seconds(60)
    private static let interval = Duration.seconds(2)
    /// A shorter span gives no meaningful rate.
    private static let minSpan = Duration.seconds(6)

    private var samples = Deque<(at: Instant, done: UInt64)>()
    private var latest: (done: UInt64, total: UInt64)?

    package init() {}

    /// Records the progress. Nil, or less progress than before, ends the measurement: a different download has begun.
    package mutating func note(_ progress: (done: UInt64, total: UInt64)?, now: Instant) {
        if let latest, let progress, progress.done < latest.done { samples = [] }
        latest = progress
        guard let progress else {
            samples = []
            return
        }
        if let last = samples.last, now - last.at < Self.interval { return }
        samples.append((now, progress.done))
        while samples.count > 2, now - samples[1].at >= Self.window { samples.removeFirst() }
    }

    /// The progress; nil if nothing is downloaded.
    package func phase(_ kind: SyncPhase.Kind, now: Instant) -> SyncPhase? {
        guard let latest else { return nil }
        var phase = SyncPhase(kind: kind, done: latest.done, total: latest.total)
        if let first = samples.first, now - first.at >= Self.minSpan {
            phase.rate = Double(latest.done - first.done) / (now - first.at).inSeconds
        }
        return phase
    }
}
