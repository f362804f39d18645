import Primitives
import SansIO

// Which inbound peer gives way when a node dials this one and all inbound slots are taken. A slot goes to a node that
// has contributed more, or that is from a network group with fewer peers. Neither can go round in circles, so neither
// needs a budget. Otherwise an idle or unhelpful peer gives way, within a budget, or a guest.
extension Rotation {
    /// A node that has dialed this one and needs a slot.
    struct Newcomer: Sendable {
        let id: NodeID
        let ip: IPAddress
        /// What it contributed in earlier sessions.
        let contribution: Contribution
        /// Whether its chain ends well below this node's.
        let isBehind: Bool
    }

    /// The peer that gives way to a newcomer, and whether that costs a token.
    struct Replacement: Sendable {
        let peer: SlotHolder
        let isBudgeted: Bool
    }

    /// The peer that would give way to a newcomer; nil if none would.
    ///
    /// Of several it is the one that has contributed least, then one of the most crowded network group, then the
    /// oldest.
    ///
    /// - Complexity: O(n log n) in the number of peers.
    func replacement(for newcomer: Newcomer, among peers: [SlotHolder], now: Instant) -> Replacement? {
        let inbound = replaceable(by: newcomer, among: peers, now: now)
        var groups = PrefixCounter<NetworkGroup>()
        for peer in inbound { groups.add(peer.ip) }
        let (ip, crowd) = (newcomer.ip, groups.count(of: newcomer.ip))
        let ranked = inbound.map { (peer: $0, crowd: groups.count(of: $0.ip)) }
            .sorted {
                ($0.peer.contribution, $1.crowd, $0.peer.since, $0.peer.connection) < (
                    $1.peer.contribution, $0.crowd, $1.peer.since, $1.peer.connection
                )
            }
        if let worst = ranked.first?.peer, worst.contribution < newcomer.contribution {
            return Replacement(peer: worst, isBudgeted: false)
        }
        if !ip.isLAN,
            let crowded = ranked.first(where: {
                $0.peer.contribution <= newcomer.contribution && $0.crowd > crowd + 1
            })
        {
            return Replacement(peer: crowded.peer, isBudgeted: false)
        }
        let age = idleAge(peers)
        let idler = ranked.first { entry in
            let other = entry.peer.ip
            return (isUnhelpful(entry.peer, now: now) || !isSyncing && isIdle(entry.peer, for: age, now: now))
                && (ip.isLAN || other.isLAN || entry.crowd > crowd || NetworkGroup(other) == NetworkGroup(ip))
        }
        if let idler, ip.isLAN || !idledSubnets.contains(Subnet(ip)) {
            return Replacement(peer: idler.peer, isBudgeted: true)
        }
        return guest(among: inbound, for: newcomer, now: now).map { Replacement(peer: $0, isBudgeted: false) }
    }

    /// The peer that gives way to a newcomer now: `replacement`, paid for if it needs a token. If there is no token, a
    /// guest gives way instead.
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

    /// The guest that gives way: the oldest of the newest inbound peers without a contribution, once it has had
    /// `guestAge`.
    ///
    /// A node that is surrounded by hostile peers has nothing to contribute and looks hostile itself. As a guest it
    /// gets the time to fetch the blocks that it lacks. A newcomer from a subnet that has idled only takes the slot of
    /// a guest from such a subnet.
    ///
    /// In a local network, where dials are repeated soon, only a newcomer that is behind gets a guest's slot: otherwise
    /// slots would go round in circles where nothing happens.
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
