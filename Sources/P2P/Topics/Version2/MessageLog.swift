import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The recent accepted messages of a topic, in order. All neighbours read the same log, each at its own position.
struct MessageLog: Sendable {
    struct Entry: Sendable {
        let id: TopicMessageID
        let bytes: [UInt8]
        var time: Instant
        var isOwn: Bool = false
        var isValidated: Bool = true
        /// Whether it also travels over `st.piece/1`, so that it is only announced.
        var isInPieces: Bool = false

        var cost: Int { FlowLimits.cost(bytes.count) }
    }

    /// A new neighbour is offered the messages since it subscribed to the topic, so that replacing a connection loses
    /// none. These limits bound the part that precedes its Subscribe message.
    private static let replay: (age: Duration, count: Int) = (.seconds(10), 4_096)

    private var entries: Deque<Entry> = []
    private var positions: [TopicMessageID: Int] = [:]
    /// The position of the oldest entry.
    private(set) var start: Int = 0
    private(set) var cost: Int = 0

    var end: Int { start + entries.count }
    var oldest: Instant? { entries.first?.time }

    subscript(position: Int) -> Entry { entries[position - start] }

    func position(of id: TopicMessageID) -> Int? { positions[id] }

    /// Returns the position at which a new neighbour starts reading.
    ///
    /// - Parameters:
    ///   - age: the age of the neighbour's subscription when it sent Subscribe.
    ///   - delay: the time since it sent Subscribe.
    func replayStart(age: Duration, delay: Duration, now: Instant) -> Int {
        max(
            position(within: delay + min(age, Self.replay.age), now: now),
            position(within: delay, now: now) - Self.replay.count)
    }

    /// Returns the position from which all entries are at most this old.
    func position(within age: Duration, now: Instant) -> Int {
        var range = start..<end
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = now - self[middle].time <= age ? range.lowerBound..<middle : middle + 1..<range.upperBound
        }
        return range.lowerBound
    }

    mutating func append(_ entry: Entry) {
        positions[entry.id] = end
        entries.append(entry)
        cost += entry.cost
    }

    mutating func popFirst() -> Entry? {
        guard let entry = entries.popFirst() else { return nil }
        positions[entry.id] = nil
        start += 1
        cost -= entry.cost
        return entry
    }
}
