import DequeModule
import DevP2P
import SansIO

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

    private var entries: Deque<Entry> = []
    private var positions: [TopicMessageID: Int] = [:]
    /// The position of the oldest entry.
    private(set) var start: Int = 0
    private(set) var cost: Int = 0

    var end: Int { start + entries.count }
    var oldest: Instant? { entries.first?.time }

    subscript(position: Int) -> Entry { entries[position - start] }

    func position(of id: TopicMessageID) -> Int? { positions[id] }

    /// Returns the position from which all entries are at most this old, but no more than `limit` entries before the end.
    func position(within age: Duration, limit: Int, now: Instant) -> Int {
        end - entries.reversed().prefix(limit).prefix { now - $0.time <= age }.count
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
