import StarlingLibC
import Synchronization

/// The limits of one execution that gas doesn't bound: its time, and the growth of the process's resident memory.
///
/// A loop that writes storage or emits logs allocates hundreds of megabytes a second, so time alone doesn't protect the node.
package final class ExecutionLimit: Sendable {
    private struct Samples {
        var next: ContinuousClock.Instant
        /// The resident bytes at the first sample. A short execution takes none.
        var first: Int?
        var isExceeded: Bool = false
    }

    private static let interval: Duration = .milliseconds(50)
    /// Whether the allocator may retain the memory of an abandoned execution. The next one could then grow by that much more.
    private static let mayRetainMemory: Atomic<Bool> = .init(false)

    private let end: ContinuousClock.Instant
    private let maxGrowth: Int
    private let samples: Mutex<Samples>

    package init(time: Duration, maxGrowth: Int = 512 << 20) {
        let now = ContinuousClock.now
        end = now + time
        self.maxGrowth = maxGrowth
        samples = Mutex(Samples(next: now + Self.interval))
    }

    package var isExceeded: Bool {
        let now = ContinuousClock.now
        return samples.withLock { samples in
            if samples.isExceeded || now < min(samples.next, end) { return samples.isExceeded }
            if samples.first == nil, Self.mayRetainMemory.exchange(false, ordering: .relaxed) {
                releaseFreeMemory()
            }
            let bytes = Self.residentBytes ?? 0
            let first = samples.first ?? bytes
            samples = Samples(
                next: now + Self.interval, first: first, isExceeded: now >= end || bytes - first > maxGrowth)
            if samples.isExceeded { Self.mayRetainMemory.store(true, ordering: .relaxed) }
            return samples.isExceeded
        }
    }

    /// Nil without /proc. Only the time is limited then.
    private static var residentBytes: Int? {
        let descriptor = open("/proc/self/statm", O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        let text = String(unsafeUninitializedCapacity: 128) { max(0, read(descriptor, $0.baseAddress, $0.count)) }
        return text.split(separator: " ").dropFirst().first.flatMap { Int($0) }.map { $0 * Int(getpagesize()) }
    }
}
