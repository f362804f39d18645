import StarlingJSONRPC
import Synchronization

/// Merges the traces of several nodes by time. It holds each line back until the other nodes have been polled too.
final class TraceMerger: Sendable {
    private static let delay: Duration = .milliseconds(300)
    /// Above this, further lines are dropped and counted.
    static let maxBytes: Int = 64 << 20

    private let waiting: Mutex<[(line: TraceLine, arrival: ContinuousClock.Instant)]> = Mutex([])

    /// Adds one node's lines.
    func add(_ lines: [TraceLine], now: ContinuousClock.Instant) {
        guard let last = lines.last else { return }
        waiting.withLock { waiting in
            guard waiting.reduce(0, { $0 + $1.line.weight }) >= Self.maxBytes else {
                return waiting += lines.map { ($0, now) }
            }
            let earlier = waiting.lastIndex { $0.line.lost > 0 && $0.line.nodeID == last.nodeID }
            let lost = lines.reduce(earlier.map { waiting.remove(at: $0).line.lost } ?? 0) { $0 + max(1, $1.lost) }
            let json: JSON = ["lost": .number("\(lost)")]
            waiting.append((TraceLine(node: last.node, nodeID: last.nodeID, time: last.time, json: json), now))
        }
    }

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
