import StarlingPrimitives
import StarlingSansIO

// Chooses the inbound peer to evict for a new connection when all inbound slots are taken. A slot goes to a node that
// has contributed more, or that is from a less represented network group. Neither rule can cycle, so neither needs a
// budget. Otherwise an idle or unhelpful peer is evicted, within a budget, or else a guest.
extension Rotation {
    /// A node that has dialed this one and needs a slot.
    struct Newcomer: Sendable {
        let id: NodeID
        let ip: IPAddress
        /// What it contributed in earlier sessions.
        let contribution: Contribution
        /// Whether its head is well below this node's.
        let isBehind: Bool
    }

    /// The peer to evict for a newcomer, and whether that costs a token.
    struct Replacement: Sendable {
        let peer: SlotHolder
        let isBudgeted: Bool
    }

    /// Returns the peer that would be evicted for a newcomer; nil if there is none.
    ///
    /// It prefers the lowest contribution, then the most represented network group, then the oldest connection.
    ///
    /// - Complexity: O(n log n) in the number of peers.
    func replacement(for newcomer: Newcomer, among peers: [SlotHolder], now: Instant) -> Replacement? {
        let inbound = replaceable(by: newcomer, among: peers, now: now)
        var groups = PrefixCounter<NetworkGroup>()
        for peer in inbound { groups.add(peer.ip) }
        let (ip, groupSize) = (newcomer.ip, groups.count(of: newcomer.ip))
        let ranked = inbound.map { (peer: $0, groupSize: groups.count(of: $0.ip)) }
            .sorted {
                ($0.peer.contribution, $1.groupSize, $0.peer.since, $0.peer.connection) < (
                    $1.peer.contribution, $0.groupSize, $1.peer.since, $1.peer.connection
                )
            }
        if let worst = ranked.first?.peer, worst.contribution < newcomer.contribution {
            return Replacement(peer: worst, isBudgeted: false)
        }
        if !ip.isLAN,
            let crowded = ranked.first(where: {
                $0.peer.contribution <= newcomer.contribution && $0.groupSize > groupSize + 1
            })
        {
            return Replacement(peer: crowded.peer, isBudgeted: false)
        }
        let age = idleAge(peers)
        let idler = ranked.first { entry in
            let other = entry.peer.ip
            return (isUnhelpful(entry.peer, now: now) || !isSyncing && isIdle(entry.peer, for: age, now: now))
                && (ip.isLAN || other.isLAN || entry.groupSize > groupSize || NetworkGroup(other) == NetworkGroup(ip))
        }
        if let idler, ip.isLAN || !idledSubnets.contains(Subnet(ip)) {
            return Replacement(peer: idler.peer, isBudgeted: true)
        }
        return guest(among: inbound, for: newcomer, now: now).map { Replacement(peer: $0, isBudgeted: false) }
    }

    /// Returns the `replacement` to evict now, and spends a token if it needs one. Without a token, it returns a guest
    /// instead.
    mutating func takeReplacement(for newcomer: Newcomer, among peers: [SlotHolder], now: Instant) -> SlotHolder? {
        guard let replacement = replacement(for: newcomer, among: peers, now: now) else { return nil }
        if !replacement.isBudgeted || spendInboundBudget(peers, now: now) { return replacement.peer }
        return guest(among: replaceable(by: newcomer, among: peers, now: now), for: newcomer, now: now)
    }

    private func replaceable(by newcomer: Newcomer, among peers: [SlotHolder], now: Instant) -> [SlotHolder] {
        let protected = protected(among: peers, now: now)
        return peers.filter {
            $0.kind == .inbound && !$0.isExempt && !protected.contains($0.connection) && $0.id != newcomer.id
        }
    }

    /// The guest to evict: of the newest inbound peers without a contribution, the oldest that has been connected for
    /// `guestAge`.
    ///
    /// An eclipsed node has nothing to contribute, and so looks hostile itself. A guest slot gives it time to fetch the
    /// blocks that it lacks. A newcomer from one of the `idledSubnets` can evict only a guest from such a subnet.
    ///
    /// On a local network, where nodes redial quickly, only a newcomer that is behind can evict a guest. Otherwise
    /// slots would churn endlessly on a quiet network.
    private func guest(among inbound: [SlotHolder], for newcomer: Newcomer, now: Instant) -> SlotHolder? {
        let isBehind = newcomer.isBehind
        guard isBehind || !newcomer.ip.isLAN, !isSyncing else { return nil }
        let hasIdled = idledSubnets.contains(Subnet(newcomer.ip))
        return inbound.filter { (isBehind || !$0.ip.isLAN) && $0.contribution == .nothing }
            .sorted { ($1.since, $1.connection) < ($0.since, $0.connection) }
            .prefix(limits.maxGuests)
            .last {
                $0.isOpen(for: limits.guestAge, now: now) && (!hasIdled || idledSubnets.contains(Subnet($0.ip)))
            }
    }
}
