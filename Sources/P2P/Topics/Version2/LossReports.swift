import DequeModule
import DevP2P
import Primitives
import SansIO

/// The messages that this node can't deliver to one neighbour, and has yet to report.
///
/// A report normally names one message, so a node that has it from another peer ignores the report. If the queue is full, the
/// omitted reports become one *gap*, which has only a count. The other neighbours get a *cover*: the gap's ID with a count of 0.
/// A cover travels only over links that have omitted nothing, so the gap doesn't affect a node that receives it.
struct LossReports: Sendable {
    typealias Item = Topics2Message.Item

    private static let capacity: Int = 32_768

    private var queue: Deque<Item> = []
    private var omitted: Int = 0
    private var unacknowledged: Int = 0
    /// The last time at which the neighbour wasn't told of a message.
    private var lastOmission: Instant?

    init(lastOmission: Instant?) { self.lastOmission = lastOmission }

    /// Whether omitted reports wait to become a gap, and the queue has room for it.
    var needsGap: Bool { omitted > 0 && queue.count < Self.capacity - FlowLimits.maxItems }

    mutating func append(_ report: Item, _ context: RouterContext) {
        let hasRoom = queue.count < Self.capacity
        if report.amount == 0 {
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

    /// Reports the omitted messages under this ID. If there are none, covers it.
    mutating func insertGap(_ id: TopicMessageID, _ context: RouterContext) {
        guard omitted > 0 else { return append(Item(id, 0), context) }
        if queue.count <= Self.capacity { queue.prepend(Item(id, exchange(&omitted, with: 0))) }
    }

    /// Removes and returns the reports that the neighbour has room for.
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
    /// Creates the ID of a gap. Its first half is zero, unlike a hash.
    init(gapUsing random: inout NodeRandom) { self.init(0, random.next()) }

    var isGap: Bool { self < TopicMessageID(1, 0) }
}
