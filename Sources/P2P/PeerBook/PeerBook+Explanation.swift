public import StarlingDevP2P
public import StarlingPrimitives
public import StarlingSansIO

/// A peer's penalty score and its contributions.
public struct PeerReputation: Hashable, Sendable {
    /// The offences of one kind that still count.
    public struct Part: Hashable, Sendable {
        /// The kind.
        public let offence: Offence
        /// The number of offences.
        public let count: Int
        /// The time of the most recent offence.
        public let last: Instant
        /// The points that they have added.
        public let points: Int
        /// The points that haven't decayed.
        public let left: Int

        /// The offences of one kind.
        public init(_ offence: Offence, count: Int, last: Instant, points: Int, left: Int) {
            self.offence = offence
            self.count = count
            self.last = last
            self.points = points
            self.left = left
        }
    }

    /// The points of its offences that haven't decayed; 0 is best.
    public let score: Int
    /// The offences by kind, the newest last. Each part is rounded down.
    public let parts: [Part]
    /// The score of its subnet; nil on a local network.
    public let subnetScore: Int?
    /// Whether its gossip is dropped for now.
    public let isIgnored: Bool
    /// Its recent contributions.
    public let usefulness: PeerUsefulness
    /// Whether the peer is exempt from random rotation, as one of the most useful peers or one that the operator named.
    public let isProtected: Bool

    /// The reputation of one peer.
    public init(
        score: Int, parts: [Part], subnetScore: Int?, isIgnored: Bool, usefulness: PeerUsefulness, isProtected: Bool
    ) {
        self.score = score
        self.parts = parts
        self.subnetScore = subnetScore
        self.isIgnored = isIgnored
        self.usefulness = usefulness
        self.isProtected = isProtected
    }
}

/// A ban of a node or an address.
public struct PeerBan: Hashable, Sendable {
    /// What is banned.
    public enum Subject: Hashable, Sendable {
        /// A node identity, banned at any address.
        case node(NodeID)
        /// An IP address, banned because too many banned nodes used it.
        case address(IPAddress)
    }

    /// What is banned.
    public let subject: Subject
    /// The offence that led to it; nil for an address, which is banned for its nodes.
    public let offence: Offence?
    /// The time at which the ban expires.
    public let until: Instant
    /// The number of bans of the node so far; for an address, the number of its banned nodes.
    public let count: Int

    /// Creates a ban.
    public init(_ subject: Subject, for offence: Offence?, until: Instant, count: Int) {
        self.subject = subject
        self.offence = offence
        self.until = until
        self.count = count
    }
}

extension PeerBook {
    /// The reputation of each peer, by connection.
    ///
    /// - Complexity: O(n log n) in the number of peers.
    package func reputations(now: Instant) -> [ConnectionID: PeerReputation] {
        let peers = slotHolders(now: now)
        let protected = rotation.protected(among: peers, now: now)
        var reputations: [ConnectionID: PeerReputation] = [:]
        for peer in peers + slotHolders(areBrowsers: true, now: now) {
            reputations[peer.connection] = PeerReputation(
                score: score(of: peer.id, now: now), parts: standings[peer.id]?.parts(table, now: now) ?? [],
                subnetScore: peer.ip.isLAN ? nil : subnetScore(of: peer.ip, now: now), isIgnored: peer.isIgnored,
                usefulness: peer.usefulness.summary(table, now: now),
                isProtected: peer.isExempt || protected.contains(peer.connection))
        }
        return reputations
    }

    /// The active bans, ordered by expiry.
    package func bans(now: Instant) -> [PeerBan] { standings.bans(table, now: now) }
}

extension Standings {
    fileprivate func bans(_ table: ReputationTable, now: Instant) -> [PeerBan] {
        let nodes = self.nodes.compactMap { id, standing -> PeerBan? in
            guard standing.isBanned(now: now), let ban = standing.ban else { return nil }
            return PeerBan(.node(id), for: ban.offence, until: ban.until, count: standing.bans)
        }
        let addresses = self.addresses.compactMap { ip, ban -> PeerBan? in
            guard isBanned(ip, table, now: now) else { return nil }
            return PeerBan(.address(ip), for: nil, until: ban.until, count: ban.nodes.count)
        }
        return (nodes + addresses).sorted {
            $0.until == $1.until ? "\($0.subject)" < "\($1.subject)" : $0.until < $1.until
        }
    }
}

extension Standing {
    fileprivate func parts(_ table: ReputationTable, now: Instant) -> [PeerReputation.Part] {
        let point = table.point.nanoseconds
        return tallies(now: now).map { tally in
            PeerReputation.Part(
                tally.offence, count: tally.count, last: tally.last, points: tally.points,
                left: Int(tally.remainingNanoseconds / point))
        }
    }
}
