import DequeModule
import StarlingDevP2P

/// The messages and events of one topic that the application hasn't read.
struct TopicInbox: Sendable {
    private static let maxBytes: Int = 16 << 20
    /// The bytes that each message counts besides its content.
    private static let overhead: Int = 256
    private static let maxBatchBytes: Int = 64 << 10
    private static let maxEvents: Int = 4096

    private var messages: Deque<TopicDelivery> = []
    private var bytes: Int = 0
    /// Changes of the neighbours, oldest first.
    private var events: Deque<TopicEvent> = []
    /// The missed messages that the next message reports.
    private var dropped: Int = 0
    /// The missed messages that the next event reports.
    private var lagged: Int = 0

    /// Adds a message, and returns the number of old ones that were dropped to make room.
    mutating func append(_ value: EncodedValue, from sender: TopicSender) -> Int {
        messages.append(TopicDelivery(value: value, sender: sender))
        bytes += value.byteCount + Self.overhead
        let count = messages.count
        while bytes > Self.maxBytes { bytes -= messages.removeFirst().value.byteCount + Self.overhead }
        recordLoss(of: count - messages.count)
        return count - messages.count
    }

    /// In a full queue, a neighbour's departure cancels its unread arrival, so the events still add up to the current neighbours.
    mutating func append(_ event: TopicEvent) {
        guard events.count >= Self.maxEvents else { return events.append(event) }
        if let index = events.lastIndex(where: { $0.peer == event.peer }) {
            events.remove(at: index)
            guard event.peer == nil else { return }
        }
        events.append(event)
    }

    mutating func recordLoss(of count: Int) {
        dropped = min(dropped + count, Int(Int32.max))
        lagged = min(lagged + count, Int(Int32.max))
    }

    mutating func popMessages(limit: Int) -> TopicOutcome? {
        var batch: [TopicDelivery] = []
        let rest = bytes - Self.maxBatchBytes
        while batch.count < limit, bytes > rest, var message = messages.popFirst() {
            bytes -= message.value.byteCount + Self.overhead
            message.dropped = exchange(&dropped, with: 0)
            batch.append(message)
        }
        return batch.isEmpty ? nil : .messages(batch)
    }

    mutating func prepend(_ batch: [TopicDelivery]) {
        messages.prepend(contentsOf: batch)
        bytes += batch.reduce(0) { $0 + $1.value.byteCount + Self.overhead }
    }

    mutating func popEvent(of topic: Topic) -> TopicOutcome? {
        if let event = events.popFirst() { return .event(event) }
        return lagged > 0 ? .event(TopicEvent(.lagged(exchange(&lagged, with: 0)), on: topic)) : nil
    }
}
