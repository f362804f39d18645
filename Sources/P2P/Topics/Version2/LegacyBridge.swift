import DequeModule
import DevP2P
import SansIO

/// Paces the messages for `topics/1` peers, which penalize a sender above 4 MiB or about 1,000 messages per second.
struct LegacyBridge: Sendable {
    struct Message: Sendable {
        let id: TopicMessageID
        let bytes: [UInt8]
        let topic: Topic

        fileprivate var charge: Int { max(bytes.count, 4 << 10) }
    }

    private static let bytesPerSecond: Double = 3 * 1_048_576
    private static let burst: Duration = .milliseconds(300)
    private static let maxCost: Int = 32 << 20

    private var queue: Deque<Message> = []
    private var cost: Int = 0
    /// When the messages released so far will have drained at `bytesPerSecond`.
    private var busyUntil = Instant(nanoseconds: 0)
    /// The number of messages dropped because the queue was full. It is only a metric, because `topics/1` has no loss
    /// reports.
    private(set) var droppedCount: UInt64 = 0

    var isEmpty: Bool { queue.isEmpty }
    var deadline: Instant? { isEmpty ? nil : busyUntil + (.zero - Self.burst) }

    mutating func append(_ message: Message) {
        queue.append(message)
        cost += FlowLimits.cost(message.bytes.count)
        while cost > Self.maxCost {
            cost -= FlowLimits.cost(queue.removeFirst().bytes.count)
            droppedCount += 1
        }
    }

    mutating func popDue(now: Instant) -> Message? {
        guard let deadline, deadline <= now, let message = queue.popFirst() else { return nil }
        cost -= FlowLimits.cost(message.bytes.count)
        busyUntil = max(busyUntil, now) + .seconds(Double(message.charge) / Self.bytesPerSecond)
        return message
    }
}
