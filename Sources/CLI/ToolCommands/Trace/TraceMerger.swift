import Synchronization

/// Merges the traces of several nodes by time. It holds each line back until the other nodes have been polled too.
final class TraceMerger: Sendable {
    private static let delay: Duration = .milliseconds(300)
    /// Above this, polling pauses, so that the nodes drop and count messages. A line's size is bounded.
    private static let maxLines: Int = 50_000

    private let waiting: Mutex<[(line: TraceLine, arrival: ContinuousClock.Instant)]> = Mutex([])

    var hasCapacity: Bool { waiting.withLock { $0.count < Self.maxLines } }

    func add(_ lines: [TraceLine], now: ContinuousClock.Instant) { waiting.withLock { $0 += lines.map { ($0, now) } } }

    /// Removes the lines that have waited long enough, and all earlier ones.
    func takeSettled(now: ContinuousClock.Instant) -> [TraceLine] {
        let times: [Double] = waiting.withLock { $0.filter { now - $0.arrival >= Self.delay }.map(\.line.time) }
        return times.max().map(take) ?? []
    }

    func takeAll() -> [TraceLine] { take(upTo: .infinity) }

    private func take(upTo time: Double) -> [TraceLine] {
        let lines: [TraceLine] = waiting.withLock { waiting in
            defer { waiting.removeAll { $0.line.time <= time } }
            return waiting.map(\.line).filter { $0.time <= time }
        }
        return lines.sorted { $0.time < $1.time }
    }
}
