/// The *pulling* peers, which request an announced message at once, and the round-trip times to all peers.
///
/// This type decides to which pulling peers a message is pushed, that is, sent without a request.
///
/// While few nodes have a message, almost every copy is new to its receiver; later almost none is. So a node pushes
/// while few of its peers have the message, and only announces it afterwards (R. Karp, C. Schindelhauer, S. Shenker,
/// B. Vöcking, "Randomized rumor spreading", 2000).
struct PullingPeers: Sendable {
    var members = PeerSet()
    /// The shortest measured round trip, by slot.
    private var roundTrips: [Duration?] = []
    /// The number of messages since the last heartbeat for which pulling peers were sent `dontWant`.
    var noticeCount = 0
    /// The number of messages since the last heartbeat that were pushed or announced to pulling peers.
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

    /// Returns the peers by ascending round-trip time, with unmeasured ones last. Near peers come first because they
    /// can forward a message while the copies for distant peers are still queued on the uplink.
    func nearestFirst(_ set: PeerSet) -> [Int] {
        set.compactMap { slot in roundTrip(slot).map { ($0, slot) } }.sorted(by: <).map(\.1)
            + set.filter { roundTrip($0) == nil }
    }

    /// Returns the candidates that probably don't have the message yet.
    ///
    /// The result is empty if many peers have the message. It also excludes candidates with about the same round-trip
    /// time as a distant holder, because the message has probably reached their region.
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
