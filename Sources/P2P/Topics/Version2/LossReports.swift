import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The messages that this node can't deliver to one neighbour, and has yet to report.
///
/// Each item has an ID and a count, and is a witness (`OutageReports`) or of one of these kinds:
/// - A *report* names one lost message. A node that has received the message from another peer ignores it.
/// - A *gap* replaces the reports that didn't fit into the queue. It has a random ID and their count.
/// - A *cover* has a gap's ID and a count of 0. It goes to the neighbours for which no report was omitted.
///
/// A node that receives both a gap and its cover ignores the gap: the cover has come over links that omitted nothing, so the node
/// has received each of those messages, or a report of it.
struct LossReports: Sendable {
    typealias Item = Topics2Message.Item

    private static let capacity: Int = 32_768

    private var queue: Deque<Item> = []
    private var omitted: Int = 0
    private var unacknowledged: Int = 0
    /// The last time at which a message was neither offered nor reported to the neighbour. For `RouterContext.memory`
    /// after that, the neighbour gets no covers.
    private var lastOmission: Instant?

    init(lastOmission: Instant?) { self.lastOmission = lastOmission }

    /// Whether omitted reports wait to become a gap, and the queue has room for it.
    var needsGap: Bool { omitted > 0 && queue.count < Self.capacity - FlowLimits.maxItems }

    mutating func append(_ report: Item, _ context: RouterContext) {
        let hasRoom = queue.count < Self.capacity
        if report.isCover {
            if let lastOmission, context.now - lastOmission <= context.memory { return }
            if hasRoom { queue.prepend(report) }
        } else if hasRoom {
            queue.append(report)
        } else {
            omit(report.amount, now: context.now)
        }
    }

    mutating func omit(_ count: Int, now: Instant) {
        omitted = min(omitted + count, Int(UInt32.max))
        lastOmission = now
    }

    /// Omits the reports beyond `count`, and returns whether any are omitted.
    mutating func truncate(to count: Int, now: Instant) -> Bool {
        while queue.count > count { omitted += queue.removeLast().amount }
        if omitted > 0 { lastOmission = now }
        return omitted > 0
    }

    /// Queues a gap with this ID for the omitted reports, or its cover if none were omitted.
    mutating func insertGap(_ id: TopicMessageID, _ context: RouterContext) {
        guard omitted > 0 else { return append(Item(id, 0), context) }
        if queue.count <= Self.capacity { queue.prepend(Item(id, exchange(&omitted, with: 0))) }
    }

    /// Removes and returns up to `limit` reports, without exceeding `FlowLimits.maxReports` unacknowledged ones.
    mutating func take(upTo limit: Int) -> [Item] {
        let count = min(limit, queue.count, FlowLimits.maxReports - unacknowledged)
        guard count > 0 else { return [] }
        unacknowledged += count
        defer { queue.removeFirst(count) }
        return Array(queue.prefix(count))
    }

    mutating func takeAll() -> [Item] { Array(exchange(&queue, with: [])) }

    mutating func acknowledged(_ count: Int) { unacknowledged = max(0, unacknowledged - count) }
}

extension TopicMessageID {
    /// Creates a random ID for a gap. Its first eight bytes are zero, which distinguishes it from a hash.
    init(gapUsing random: inout NodeRandom) { self.init(0, random.next()) }

    var isGap: Bool { self < TopicMessageID(1, 0) }
}
