package import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The chain that a peer claims to have, and whether following it has led anywhere.
struct PeerClaim: Sendable {
    let peer: Peer
    var head: PeerHead
    /// The lowest block whose body the peer claims to have.
    var earliest: UInt64 = 0
    /// Whether there is nothing to fetch from the peer until its head changes.
    var isHeadKnown = false
    /// Whether to fetch the head whatever its number: the peer has sent a block whose parent is unknown.
    var isWanted = false
    /// The earliest time at which it may become the sync peer.
    var notBefore: Instant
    /// Whether `notBefore` depends on this node's clock: a block of the peer was in the future.
    var hasFutureBlock = false
    /// The number of consecutive failures as the sync peer.
    var failures = 0
    /// The number of valid blocks imported from it or from its headers.
    var validBlocks = 0
    /// The number of consecutive sessions in which it delivered nothing for an unknown head that it had announced.
    var emptySessions = 0

    /// How much better than the local chain the peer claims its chain to be: the difference in total difficulty, or in
    /// blocks if that is unknown. Nil if it claims nothing worth fetching.
    func claimedLead(over local: ChainHead, slack: UInt64) -> UInt256? {
        guard !isHeadKnown else { return nil }
        // A chain of equal difficulty may be preferred, and two halves of a network could deadlock unless they fetch
        // it.
        if let totalDifficulty = head.totalDifficulty, totalDifficulty >= local.totalDifficulty {
            return totalDifficulty &- local.totalDifficulty
        }
        if head.totalDifficulty == nil, let number = head.number {
            if number > local.number { return UInt256(number - local.number) }
            // A shorter branch can have the higher total difficulty, which eth/69 doesn't send.
            if local.number - number <= slack { return .zero }
        }
        return isWanted ? .zero : nil
    }

    /// Whether its claim is at most two range updates, of 32 blocks each (EIP-7642), behind the local head.
    func isNear(_ local: ChainHead) -> Bool { head.number.map { local.number - min($0, local.number) <= 64 } ?? true }

    /// Records a failure as the sync peer, and backs off exponentially.
    mutating func fail(_ limits: DownloadLimits, now: Instant) {
        var backOff = limits.backOff
        for _ in 0..<min(failures, 16) where backOff < limits.maxBackOff { backOff = backOff + backOff }
        failures += 1
        isWanted = false
        notBefore = now + min(backOff, limits.maxBackOff)
    }
}

extension BlockDownloader {
    /// The head of a peer's chain as announced; nil for an unknown peer.
    package func head(of peer: Peer) -> PeerHead? { peers[peer.connection]?.head }

    /// Whether a peer claims a better chain than the local one.
    package func claimsBetterChain(_ peer: Peer) -> Bool {
        peers[peer.connection]?.claimedLead(over: local, slack: 0) ?? .zero > .zero
    }

    /// Marks a peer that doesn't announce new blocks. It is polled whenever the local head stays the same for
    /// `DownloadLimits.probeInterval`.
    package mutating func poll(_ peer: Peer) { polled.append(peer.connection) }

    /// Records the lowest block whose body a peer has. It isn't asked for older ones.
    package mutating func earliestChanged(of peer: Peer, to number: UInt64) {
        peers[peer.connection]?.earliest = number
    }
}

extension Collection<PeerClaim> {
    /// The peers whose heads are unknown, in any order. Only these are copied: they are few, and this is called often.
    var claimants: [PeerClaim] {
        indices.filter { !self[$0].isHeadKnown }.map { self[$0] }
    }

    /// Returns the peers that may become the sync peer now.
    func candidates(over local: ChainHead, _ limits: DownloadLimits, now: Instant) -> [Peer] {
        let ready = claimants.compactMap { entry -> (peer: Peer, isAhead: Bool)? in
            guard entry.notBefore <= now, let claimedLead = entry.claimedLead(over: local, slack: limits.behindSlack)
            else {
                return nil
            }
            return (entry.peer, claimedLead > .zero || entry.isWanted)
        }.sorted { $0.peer.connection < $1.peer.connection }
        let ahead = ready.filter(\.isAhead)
        return (ahead.isEmpty ? ready : ahead).map(\.peer)
    }
}
