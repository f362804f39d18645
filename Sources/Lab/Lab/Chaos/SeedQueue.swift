/// Decides which seeds of a campaign run at the same time.
///
/// On processes, most seeds are mainly idle, but a heavy one keeps every node's CPU busy. Several of those
/// would starve each other until their rounds time out. They therefore have a lower concurrency limit, and other seeds
/// may overtake them.
package struct SeedQueue<Source: IteratorProtocol> where Source.Element: RandomPlaybook {
    private static var maxPostponed: Int { 64 }

    private var source: Source
    private let jobs: Int
    private let slowJobs: Int
    private var postponed: [Source.Element] = []
    /// Whether each running seed is heavy.
    private var running: [UInt64: Bool] = [:]

    /// - Parameter slowJobs: the number of the `jobs` that may be heavy; at least 1.
    package init(_ source: Source, jobs: Int, slowJobs: Int) {
        self.source = source
        self.jobs = jobs
        self.slowJobs = slowJobs
    }

    /// Returns a seed to start now; nil if none is left, or another must finish first.
    package mutating func start() -> Source.Element? {
        guard running.count < jobs, let next = takeNext() else { return nil }
        running[next.seed] = next.isHeavy
        return next
    }

    package mutating func finish(_ seed: UInt64) { running[seed] = nil }

    private mutating func takeNext() -> Source.Element? {
        if running.values.count(where: \.self) < slowJobs {
            return postponed.isEmpty ? source.next() : postponed.removeFirst()
        }
        while postponed.count < Self.maxPostponed, let next = source.next() {
            guard next.isHeavy else { return next }
            postponed.append(next)
        }
        return nil
    }
}
