import Synchronization

/// The progress of concurrent downloads, for the task that supervises them.
final class ByteCounts: Sendable {
    private let counts: Mutex<[SourcePlan.Source: UInt64]> = Mutex([:])

    var all: [SourcePlan.Source: UInt64] { counts.withLock { $0 } }

    func set(_ bytes: UInt64, for source: SourcePlan.Source) { counts.withLock { $0[source] = bytes } }
}
