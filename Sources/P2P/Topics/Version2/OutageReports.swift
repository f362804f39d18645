import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// Tells subscribers of the messages that they have missed in an outage too long for the replay of `MessageLog`.
///
/// This node can't know what a new neighbour has received by other paths. So it reports the recent messages that it doesn't
/// replay, and the neighbour disregards those that it has seen. That works only within `RouterContext.memory`.
///
/// Of the older messages it reports only the newest, the *witness*: a neighbour that has missed it was cut off at that time.
/// Every node remembers its last messages without a time limit, so that it recognizes a witness of any age. A witness has
/// a count of 0, so that nodes without that memory disregard it.
struct OutageReports: Sendable {
    typealias Item = Topics2Message.Item
    private typealias Record = (item: Item, time: Instant)

    /// How long a message is reported, and a loss after this node has learnt of it. Together they are below `RouterContext.memory`.
    private static let messageLifetime: Duration = .seconds(150)
    private static let lossLifetime: Duration = .seconds(60)

    /// Subscriptions whose starts differ by at most this count as equally old.
    static let ageTolerance: Duration = .seconds(10)

    private let timeoutScale: Int
    /// The messages that have left the log, and those that this node has lost, oldest first.
    private var expired: Deque<Record> = []
    private var lost: Deque<Record> = []
    /// The last witness that this node has missed. All it knows of its time is that it is within this node's subscription.
    private var missedWitness: Item?
    /// The last messages that this node has received or counted as lost. It is larger than the two lists together.
    private var known: RecentSet<TopicMessageID> = .init(capacity: 3 * FlowLimits.maxReports)

    init(timeoutScale: Int) { self.timeoutScale = timeoutScale }

    /// Disproves the report of a message that this node has had, but that the duplicate filter has forgotten.
    func settleIfKnown(_ id: TopicMessageID, _ context: inout RouterContext) {
        if known.contains(id), !context.seen.contains(id) { context.settled.insert(id, now: context.now) }
    }

    mutating func record(expired entry: MessageLog.Entry) {
        if expired.count == FlowLimits.maxReports { expired.removeFirst() }
        expired.append((Item(entry.id, 1), entry.time))
        remember(entry)
    }

    /// Remembers a message without reporting it, as for one that the application has refused.
    mutating func remember(_ entry: MessageLog.Entry) { known.insert(entry.id, now: entry.time) }

    mutating func record(_ losses: [MessageFetcher.Loss], now: Instant) {
        for loss in losses {
            if loss.report.isWitness { missedWitness = loss.report } else { lost.append((loss.report, now)) }
            known.insert(loss.report.id, now: now)
        }
        lost.removeFirst(max(0, lost.count - FlowLimits.maxReports))
    }

    /// Returns the reports for a new neighbour, which reads the log from position `start` on.
    ///
    /// - Parameters:
    ///   - age: the age of its subscription.
    ///   - isAsOld: whether that is at least as old as this node's.
    func reports(before start: Int, of log: MessageLog, age: Duration, isAsOld: Bool, now: Instant) -> [Item] {
        func items(of records: Deque<Record>, lifetime: Duration) -> [Item] {
            let limit = min(age, lifetime * timeoutScale)
            // A gap is no witness, because a neighbour that had its cover doesn't remember it.
            let witness = records.last { now - $0.time > limit && now - $0.time <= age && !$0.item.id.isGap }
            return (witness.map { [Item($0.item.id, 0)] } ?? []) + records.filter { now - $0.time <= limit }.map(\.item)
        }
        let logged = (min(log.position(within: age, now: now), start)..<start).suffix(FlowLimits.maxReports)
        let older = items(of: lost, lifetime: Self.lossLifetime) + items(of: expired, lifetime: Self.messageLifetime)
        let passed: [Item] = isAsOld ? missedWitness.map { [$0] } ?? [] : []
        return (passed + older + logged.map { Item(log[$0].id, 1) }).suffix(FlowLimits.maxReports)
    }
}

extension Topics2Message.Item {
    /// Whether an item of Lost is a witness (`OutageReports`).
    var isWitness: Bool { amount == 0 && !id.isGap }
    /// Whether an item of Lost is a cover (`LossReports`).
    var isCover: Bool { amount == 0 && id.isGap }
}
