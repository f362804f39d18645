import StarlingDevP2P

/// The *refusals* (`dontWant` messages) that peers have sent for messages that this node hasn't received yet.
///
/// There are two generations of entries, so each entry is kept for at least one interval between calls of `age`.
struct Refusals: Sendable {
    private var current: [TopicMessageID: PeerSet] = [:]
    private var previous: [TopicMessageID: PeerSet] = [:]

    var isEmpty: Bool { current.isEmpty && previous.isEmpty }

    /// The peers, by slot, that don't want a message.
    subscript(_ id: TopicMessageID) -> PeerSet { (current[id] ?? PeerSet()).union(previous[id] ?? PeerSet()) }

    /// Records a peer's refusal. It is dropped if the current generation already has `limit` other messages.
    mutating func insert(_ slot: Int, for id: TopicMessageID, limit: Int) {
        guard current[id] != nil || current.count < limit else { return }
        current[id, default: PeerSet()].insert(slot)
    }

    /// Removes a peer that has disconnected.
    mutating func remove(_ slot: Int) {
        for id in current.keys { current[id]?.remove(slot) }
        for id in previous.keys { previous[id]?.remove(slot) }
    }

    /// Begins a new generation, and drops the older of the two.
    mutating func age() { (previous, current) = (current, [:]) }
}
