import DevP2P

/// The peers that don't want a message, because they have it, for messages that this node doesn't have yet.
///
/// They are kept for at least one generation, of which there are two.
struct Refusals: Sendable {
    private var current: [TopicMessageID: PeerSet] = [:]
    private var previous: [TopicMessageID: PeerSet] = [:]

    var isEmpty: Bool { current.isEmpty && previous.isEmpty }

    /// The peers, by slot, that don't want a message.
    subscript(_ id: TopicMessageID) -> PeerSet { (current[id] ?? PeerSet()).union(previous[id] ?? PeerSet()) }

    /// Adds a peer, unless this is the first one for the message and a generation has `limit` messages.
    mutating func insert(_ slot: Int, for id: TopicMessageID, limit: Int) {
        guard current[id] != nil || current.count < limit else { return }
        current[id, default: PeerSet()].insert(slot)
    }

    /// Removes a peer that has disconnected.
    mutating func remove(_ slot: Int) {
        for id in current.keys { current[id]?.remove(slot) }
        for id in previous.keys { previous[id]?.remove(slot) }
    }

    /// Begins a new generation, and drops the one before the last.
    mutating func age() { (previous, current) = (current, [:]) }
}
