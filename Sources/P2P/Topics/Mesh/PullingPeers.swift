/// The peers that request an announced message at once, and the round trips to all peers. It decides which of these
/// peers get a message unasked.
///
/// While few nodes have a message, almost every copy is new to its receiver; later almost none is. So a node pushes
/// while few of its peers have the message, and only announces it afterwards (R. Karp, C. Schindelhauer, S. Shenker,
/// B. Vöcking, "Randomized rumor spreading", 2000).
struct PullingPeers: Sendable {
    var members = PeerSet()
    /// The shortest measured round trip, by slot.
    private var roundTrips: [Duration?] = []
    /// The messages for which these peers were sent `dontWant` since the last heartbeat.
    var noticeCount = 0
    /// The messages that were pushed or announced to them since the last heartbeat.
    var spreadCount = 0

    func roundTrip(_ slot: Int) -> Duration? { roundTrips.indices.contains(slot) ? roundTrips[slot] : nil }

    mutating func measured(_ slot: Int, _ sample: Duration) {
        while roundTrips.count <= slot { roundTrips.append(nil) }
        roundTrips[slot] = min(roundTrips[slot] ?? sample, sample)
    }

    /// Removes a peer that has disconnected, because its slot will be reused.
    mutating func remove(_ slot: Int) {
        members.remove(slot)
        if roundTrips.indices.contains(slot) { roundTrips[slot] = nil }
    }

    mutating func beginBeat() { (noticeCount, spreadCount) = (0, 0) }

    /// Peers by ascending round trip, those without one last. Near peers come first because they pass a message on
    /// while the copies for far ones still wait for the line.
    func nearestFirst(_ set: PeerSet) -> [Int] {
        set.compactMap { slot in roundTrip(slot).map { ($0, slot) } }.sorted(by: <).map(\.1)
            + set.filter { roundTrip($0) == nil }
    }

    /// Those of `candidates` to which a copy is probably the first. That is none if many peers have the message, and
    /// none that is about as far away as a far peer that has it: their part of the world has probably been reached.
    func worthPushing(_ candidates: PeerSet, holders: PeerSet, _ limits: TopicLimits) -> PeerSet {
        guard holders.count <= limits.earlyHolders else { return PeerSet() }
        let reached = holders.compactMap(roundTrip).filter { $0 > limits.nearRoundTrip }
        return PeerSet(
            candidates.subtracting(holders).filter { slot in
                guard let distance = roundTrip(slot) else { return true }
                return !reached.contains { abs(distance / $0 - 1) < limits.sameDistance }
            })
    }
}
