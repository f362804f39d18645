import StarlingDevP2P
import StarlingSansIO
import StarlingSync

/// Measures the progress of the downloads, and limits how often it is reported.
struct SyncReport: Sendable {
    private static let sampleInterval = Duration.seconds(2)
    private static let interval = Duration.seconds(8)
    /// A smaller backlog is normal, and isn't reported.
    private static let minMissing: UInt64 = 8

    /// The status last reported to the kernel.
    var reported = HostProgress(isSyncing: false, isHeldUp: false)
    /// Whether the `bodies` meter is measuring history backfill.
    var isBackfilling: Bool = false
    private var meters: [SyncPhase.Kind: ProgressMeter] = [:]
    private var nextSample = Instant(nanoseconds: .min)
    private var nextReport = Instant(nanoseconds: .min)

    mutating func isSampleDue(_ now: Instant) -> Bool {
        guard nextSample <= now else { return false }
        nextSample = now + Self.sampleInterval
        return true
    }

    mutating func record(_ kind: SyncPhase.Kind, _ progress: (done: UInt64, total: UInt64)?, now: Instant) {
        meters[kind, default: ProgressMeter()].note(progress, now: now)
    }

    /// The running downloads, except those that are nearly complete.
    func phases(now: Instant) -> [SyncPhase] {
        SyncPhase.Kind.allCases.compactMap { kind in
            guard var phase = meters[kind]?.phase(kind, now: now) else { return nil }
            phase.isBackfill = isBackfilling && kind == .bodies
            return phase.total - min(phase.done, phase.total) >= Self.minMissing ? phase : nil
        }
    }

    /// Returns the phases to report now: those that have run long enough to have a rate.
    mutating func duePhases(now: Instant) -> [SyncPhase] {
        guard nextReport <= now else { return [] }
        let due = phases(now: now).filter { $0.rate != nil }
        if !due.isEmpty { nextReport = now + Self.interval }
        return due
    }
}
