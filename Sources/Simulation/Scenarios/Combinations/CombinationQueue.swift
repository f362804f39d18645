/// Decides which seeds of a campaign run at the same time.
///
/// On processes, most seeds are mainly idle, but one with `slowExecution` keeps every node's CPU busy. Several of those
/// would starve each other until their rounds time out. They therefore have a lower concurrency limit, and other seeds
/// may overtake them.
package struct CombinationQueue<Source: IteratorProtocol<Combination>> {
    private static var maxPostponed: Int { 64 }

    private var source: Source
    private let jobs: Int
    private let slowJobs: Int
    private var postponed: [Combination] = []
    private var running: Set<Combination> = []

    /// - Parameter slowJobs: the number of the `jobs` that may have `slowExecution`; at least 1.
    package init(_ source: Source, jobs: Int, slowJobs: Int) {
        self.source = source
        self.jobs = jobs
        self.slowJobs = slowJobs
    }

    /// Returns a seed to start now; nil if none is left, or another must finish first.
    package mutating func start() -> Combination? {
        guard running.count < jobs, let next = takeNext() else { return nil }
        running.insert(next)
        return next
    }

    package mutating func finish(_ combination: Combination) { running.remove(combination) }

    private mutating func takeNext() -> Combination? {
        if running.count(where: { $0.features.contains(.slowExecution) }) < slowJobs {
            return postponed.isEmpty ? source.next() : postponed.removeFirst()
        }
        while postponed.count < Self.maxPostponed, let next = source.next() {
            guard next.features.contains(.slowExecution) else { return next }
            postponed.append(next)
        }
        return nil
    }
}
