import DequeModule
import DevP2P
import SansIO

/// Tells subscribers of the messages that they have missed in an outage too long for the replay of `MessageLog`.
///
/// This node can't know what a new neighbour has received by other paths. So it reports the recent messages that it doesn't
/// replay, and the neighbour disregards those that it has seen. That works only within `RouterContext.memory`.
struct OutageReports: Sendable {
    typealias Item = Topics2Message.Item

    /// How long a message is reported, and a loss after this node has learnt of it. Together they are below `RouterContext.memory`.
    private static let messageLifetime: Duration = .seconds(150)
    private static let lossLifetime: Duration = .seconds(60)
    /// The longest time without neighbours that reports cover. It leaves time to notice a dead connection.
    private static let coveredOutage: Duration = .seconds(100)

    private let timeoutScale: Int
    /// The messages that have left the log, and those that this node has lost, oldest first.
    private var expired: Deque<(item: Item, time: Instant)> = []
    private var lost: Deque<(item: Item, time: Instant)> = []
    /// When the last neighbour left; nil while there is one, and before the first.
    var isolatedSince: Instant?

    init(timeoutScale: Int) { self.timeoutScale = timeoutScale }

    mutating func record(expired entry: MessageLog.Entry) {
        if expired.count == FlowLimits.maxReports { expired.removeFirst() }
        expired.append((Item(entry.id, 1), entry.time))
    }

    mutating func record(_ losses: [MessageFetcher.Loss], now: Instant) {
        for loss in losses { lost.append((loss.report, now)) }
        lost.removeFirst(max(0, lost.count - FlowLimits.maxReports))
    }

    /// Returns the reports for a new neighbour, which reads the log from position `start` on.
    ///
    /// - Parameter age: the age of its subscription.
    func reports(before start: Int, of log: MessageLog, age: Duration, now: Instant) -> [Item] {
        let messageAge = min(age, Self.messageLifetime * timeoutScale)
        let lossAge = min(age, Self.lossLifetime * timeoutScale)
        let logged = (min(log.position(within: messageAge, now: now), start)..<start).suffix(FlowLimits.maxReports)
        var items: [Item] = lost.filter { now - $0.time <= lossAge }.map(\.item)
        items += expired.filter { now - $0.time <= messageAge }.map(\.item)
        items += logged.map { Item(log[$0].id, 1) }
        return items.suffix(FlowLimits.maxReports)
    }

    /// Ends the isolation, and returns whether the new neighbour may have had messages that are too old for its reports.
    /// Their number is unknown, so they count as one.
    mutating func endIsolation(age: Duration, now: Instant) -> Bool {
        guard let since = exchange(&isolatedSince, with: nil) else { return false }
        return min(age, now - since) > Self.coveredOutage * timeoutScale
    }
}
