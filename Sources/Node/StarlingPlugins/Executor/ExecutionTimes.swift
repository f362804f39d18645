import Primitives
import SansIO

/// How long transactions may take while a block is made, if a program outside the node executes them.
///
/// Nobody pays for a transaction that isn't finished, so a loop without an end would cost its sender nothing, and each new block the time.
/// Therefore a transaction that isn't finished in time waits, and so do the next calls of the same contract. It is tried again now and then,
/// with more time, because it may be honest. All that isn't finished gets a fifth of the time at most; beyond that only such contracts are
/// called as have kept their time until now.
struct ExecutionTimes: Sendable {
    /// What a transaction does, as far as its time depends on it.
    enum Kind: Hashable, Sendable {
        /// A transfer to an account without code, which can't take long.
        case transfer
        case call(Address)
        case creation
    }

    struct Task: Hashable, Sendable {
        let transaction: Hash32
        let kind: Kind
    }

    private struct Delay: Sendable {
        var misses = 0
        var until: Instant
    }

    /// The time of a transaction that is tried for the first time.
    static let first = Duration.seconds(2)
    /// The time of one that was tried several times.
    static let longest = Duration.seconds(10)
    /// How much time may be lost at once before transactions have to wait for it.
    private static let reserve = Duration.seconds(4)
    /// The time that passes for each second that was lost.
    private static let ratio = 5
    private static let maxRecords = 1024

    private var transactions: [Hash32: Delay] = [:]
    private var kinds: [Kind: Delay] = [:]
    private var proven = RecentSet<Kind>(capacity: 4096)
    /// The transactions during which the program has stopped to answer anything.
    private var suspects = RecentSet<Hash32>(capacity: 1024)
    /// When all lost time is made up for.
    private var settled = Instant(nanoseconds: 0)

    /// The time that a transaction gets now; nil if it has to wait.
    mutating func time(for task: Task, now: Instant) -> Duration? {
        let (own, others) = (transactions[task.transaction], kinds[task.kind])
        for delay in [own, others] { if let delay, now < delay.until { return nil } }
        guard task.kind != .transfer else { return Self.first }
        if others != nil || !proven.contains(task.kind), settled - now > Self.reserve * Self.ratio { return nil }
        return min(Self.longest, Self.first * (1 << min(own?.misses ?? 0, 8)))
    }

    /// A transaction was executed in time.
    mutating func finished(_ task: Task, now: Instant) {
        transactions[task.transaction] = nil
        if task.kind != .transfer { proven.insert(task.kind, now: now) }
    }

    /// The program hasn't finished a transaction after so long, or has failed at it, and was able to do something else meanwhile.
    mutating func missed(_ task: Task, after time: Duration, now: Instant) {
        settled = max(settled, now) + time * Self.ratio
        Self.delay(&transactions, task.transaction, by: max(time, Self.first) * 2 * Self.ratio, now: now)
        guard task.kind != .transfer, time >= Self.first else { return }
        Self.delay(&kinds, task.kind, by: time * Self.ratio, now: now)
    }

    /// The program has stopped to answer anything during a transaction. That may be a coincidence, once.
    mutating func fellSilent(during task: Task, after time: Duration, now: Instant) {
        if !suspects.insert(task.transaction, now: now) { missed(task, after: time, now: now) }
    }

    private static func delay<Key>(_ delays: inout [Key: Delay], _ key: Key, by time: Duration, now: Instant) {
        if delays.count >= maxRecords, delays[key] == nil,
            let oldest = delays.min(by: { $0.value.until < $1.value.until })?.key
        {
            delays[oldest] = nil
        }
        delays[key] = Delay(misses: (delays[key]?.misses ?? 0) + 1, until: now + time)
    }
}
