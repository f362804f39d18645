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
    /// The earliest time at which it may get a session.
    var notBefore: Instant
    /// When it gets one although other peers have sessions. Only imports postpone that. Nil until it has to wait.
    var dueAt: Instant?
    /// Whether `notBefore` depends on this node's clock: a block of the peer was in the future.
    var hasFutureBlock = false
    /// The number of consecutive failures in its sessions.
    var failures = 0
    /// The number of valid blocks imported from it or from its headers.
    var validBlocks = 0
    /// The same, including the headers that arrived after another peer's had been imported.
    var validHeaders: Int = 0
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

    func isAhead(of local: ChainHead) -> Bool { claimedLead(over: local, slack: 0) ?? .zero > .zero }

    mutating func markHeadKnown() {
        isHeadKnown = true
        isWanted = false
        emptySessions = 0
        dueAt = nil
    }

    /// Records valid new blocks among its headers. They prove it useful, however long the rest takes.
    mutating func recordValidBlocks(_ count: Int) {
        validBlocks += count
        validHeaders += count
        if count > 0 { failures = min(failures, 1) }
    }

    /// The number of new headers to request. It grows with those that were valid.
    func batchSize(isLeading: Bool, _ limits: DownloadLimits) -> Int {
        let most = min(limits.maxHeadersPerRequest, limits.maxQueuedBlocks / 4)
        return max(isLeading ? limits.headersPerRequest : limits.rivalHeaders, min(most, 4 * validHeaders))
    }

    /// Records a failure in its session, and backs off exponentially.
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
        peers[peer.connection]?.isAhead(of: local) ?? false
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

    /// Returns the fastest or a random peer, preferring those that claim a better chain or have sent an unknown block. The best claim
    /// doesn't win, because claims are free (Gethlighting, Heo et al., NDSS 2023).
    func firstSource(
        over local: ChainHead, _ scheduler: DownloadScheduler, using random: inout NodeRandom, now: Instant
    ) -> PeerClaim? {
        func rate(_ claim: PeerClaim) -> Double {
            claim.failures > 0 ? 0 : scheduler.peers[claim.peer.connection]?[.headers].rate(now: now) ?? 0
        }
        let ahead = filter { $0.isWanted || $0.isAhead(of: local) }
        let candidates = ahead.isEmpty ? Array(self) : ahead
        return candidates.filter { rate($0) > 0 }.max { rate($0) < rate($1) }
            ?? candidates.randomElement(using: &random)
    }
}
