import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// A poll of several peers for the latest block, with their responses.
struct HeadPoll: Sendable {
    /// A slot of the beacon chain.
    static let interval = Duration.seconds(12)
    static let maxPeers = 16
    /// The number of headers that each peer is asked for.
    static let headersPerPeer: UInt64 = 64

    private(set) var next = Instant(nanoseconds: .min)
    private(set) var round: UInt64 = 0
    private var asked = 0
    private var responses: [[Hash32]] = []

    mutating func schedule(_ now: Instant) { next = now + Self.interval }

    mutating func begin(asking count: Int, now: Instant) {
        round += 1
        asked = count
        responses = []
        schedule(now)
    }

    /// Adds the hashes of a peer's headers, ascending; empty for a peer that doesn't respond.
    ///
    /// - Returns: after the last response, the highest block that more than half of the polled peers have. The first
    ///   block of the requested range doesn't count.
    mutating func add(_ hashes: [Hash32], round: UInt64) -> Hash32? {
        guard round == self.round, responses.count < asked else { return nil }
        responses.append(hashes)
        return responses.count == asked ? winner : nil
    }

    /// The result of a round that still waits for peers; they count as having no block.
    var unfinishedWinner: Hash32? { responses.count < asked ? winner : nil }

    private var winner: Hash32? {
        for index in (1..<Int(Self.headersPerPeer)).reversed() {
            var votes: [Hash32: Int] = [:]
            for hashes in responses where index < hashes.count { votes[hashes[index], default: 0] += 1 }
            if let winner = votes.first(where: { 2 * $0.value > asked }) { return winner.key }
        }
        return nil
    }
}

extension TrustedHeaders {
    mutating func pollIfDue(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard followsPeers, poll.next <= now, hasPeers else { return }
        var chosen = scheduler.peers.values.compactMap(\.eth).sorted { $0.connection < $1.connection }
        while chosen.count > HeadPoll.maxPeers { chosen.remove(at: Int(random.next() % UInt64(chosen.count))) }
        let winner = poll.unfinishedWinner
        defer { if let winner { trust(winner, now: now, &scheduler) } }
        poll.begin(asking: chosen.count, now: now)
        // The claims may be outdated, but by no more than half of the requested range.
        let claims = scheduler.peers.values.compactMap(\.latest).sorted()
        let latest = claims.isEmpty ? localHead : claims[claims.count / 2]
        let start = latest > HeadPoll.headersPerPeer / 2 ? latest - HeadPoll.headersPerPeer / 2 : 0
        for peer in chosen {
            let request = HeadersRequest(from: .number(start), limit: HeadPoll.headersPerPeer)
            guard let offer = scheduler.offer(.headPoll, of: peer.connection) else {
                pollFailed(round: poll.round, now, &scheduler)
                continue
            }
            let id = scheduler.ask(offer, for: .poll(round: poll.round), size: Int(HeadPoll.headersPerPeer), now: now)
            outbox.append(.send(.getBlockHeaders(requestID: id, request), to: peer))
        }
    }

    mutating func polled(
        _ hashes: [Hash32]?, from peer: Peer, round: UInt64, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        if hashes == nil { outbox.append(.report(.malformedMessage, by: peer)) }
        if let winner = poll.add(hashes ?? [], round: round), followsPeers { trust(winner, now: now, &scheduler) }
    }

    /// Records that a peer hasn't responded.
    mutating func pollFailed(round: UInt64, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        if let winner = poll.add([], round: round), followsPeers { trust(winner, now: now, &scheduler) }
    }
}
