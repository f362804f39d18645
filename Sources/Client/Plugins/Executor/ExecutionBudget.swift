import StarlingPrimitives
import StarlingSansIO

/// The timeouts for transactions that an executor plugin runs while this node builds a block.
///
/// An unfinished transaction pays no fee, so an infinite loop would delay every block at no cost to its sender. A transaction that
/// times out is therefore postponed, along with other calls to the same contract. It is retried with a longer timeout, because it may
/// be honest. Timeouts may use at most a fifth of the elapsed time; beyond that, only contracts that finished in time before are called.
struct ExecutionBudget: Sendable {
    /// A class of transactions that are expected to take a similar time.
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

    private struct Backoff: Sendable {
        var timeouts = 0
        var until: Instant
    }

    /// The timeout of a transaction's first attempt.
    static let initialTimeout = Duration.seconds(2)
    /// The limit up to which the timeout doubles with each retry.
    static let maxTimeout = Duration.seconds(10)
    /// The burst allowance: the time that timeouts may waste before transactions are postponed.
    private static let reserve = Duration.seconds(4)
    /// The seconds that must elapse for each wasted second.
    private static let ratio = 5
    private static let maxRecords = 1024

    private var transactions: [Hash32: Backoff] = [:]
    private var kinds: [Kind: Backoff] = [:]
    /// The kinds of transaction that have finished in time before.
    private var proven = RecentSet<Kind>(capacity: 4096)
    /// The transactions during which the plugin became unresponsive.
    private var suspects = RecentSet<Hash32>(capacity: 1024)
    /// The instant at which all wasted time is repaid.
    private var repaidAt = Instant(nanoseconds: 0)

    /// Returns the timeout for a transaction, or nil if the transaction is postponed.
    mutating func timeout(for task: Task, now: Instant) -> Duration? {
        let (own, others) = (transactions[task.transaction], kinds[task.kind])
        for delay in [own, others] { if let delay, now < delay.until { return nil } }
        guard task.kind != .transfer else { return Self.initialTimeout }
        if others != nil || !proven.contains(task.kind), repaidAt - now > Self.reserve * Self.ratio { return nil }
        return min(Self.maxTimeout, Self.initialTimeout * (1 << min(own?.timeouts ?? 0, 8)))
    }

    /// Records that a transaction finished in time.
    mutating func finished(_ task: Task, now: Instant) {
        transactions[task.transaction] = nil
        if task.kind != .transfer { proven.insert(task.kind, now: now) }
    }

    /// Records that a transaction timed out or failed although the plugin was responsive.
    mutating func timedOut(_ task: Task, after time: Duration, now: Instant) {
        repaidAt = max(repaidAt, now) + time * Self.ratio
        Self.delay(&transactions, task.transaction, by: max(time, Self.initialTimeout) * 2 * Self.ratio, now: now)
        guard task.kind != .transfer, time >= Self.initialTimeout else { return }
        Self.delay(&kinds, task.kind, by: time * Self.ratio, now: now)
    }

    /// Records that the plugin became unresponsive during a transaction. Only a repeat is blamed on the transaction.
    mutating func pluginStalled(during task: Task, after time: Duration, now: Instant) {
        if !suspects.insert(task.transaction, now: now) { timedOut(task, after: time, now: now) }
    }

    private static func delay<Key>(_ delays: inout [Key: Backoff], _ key: Key, by time: Duration, now: Instant) {
        if delays.count >= maxRecords, delays[key] == nil,
            let oldest = delays.min(by: { $0.value.until < $1.value.until })?.key
        {
            delays[oldest] = nil
        }
        delays[key] = Backoff(timeouts: (delays[key]?.timeouts ?? 0) + 1, until: now + time)
    }
}
