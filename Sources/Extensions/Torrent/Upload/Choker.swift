import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// Decides which peers of a torrent may download from this client.
///
/// Every ten seconds the slots go to the interested peers that upload the most to this client, and one to a random peer,
/// for 30 s (BEP 3). Ties, as on a seed, go by `Standing`, and then to the peers that have waited longest.
/// Between these rounds, a slot that its peer doesn't use is given away at once, so the uplink never idles while a peer
/// wants data.
struct Choker: Sendable {
    /// What a peer has given and taken on its connection, best first.
    private enum Standing: Comparable {
        /// It has uploaded, and has had nothing in return. It gets a slot at once, or else it would treat this client
        /// as a free rider.
        case owed
        case uploader
        case untried
        /// It has taken data while it withheld wanted pieces, and has never uploaded. It gets only slots that nobody else
        /// uses: having few pieces, it would otherwise win the optimistic slots that newcomers depend on.
        case freeRider

        private static let maxDeficit: UInt64 = 128 << 10

        init(_ peer: TorrentPeer) {
            if peer.rate.total > 0 {
                self = peer.hasBeenServed ? .uploader : .owed
            } else {
                self = peer.deficit < Self.maxDeficit ? .untried : .freeRider
            }
        }
    }

    private static let roundTime: Duration = .seconds(10)
    /// How long a peer keeps its slot without a queued request.
    private static let grace: Duration = .milliseconds(300)

    /// How long a peer gets to complete a piece from a seed, and to pass it on.
    private static let spreadTime: Duration = .seconds(5)

    private var nextRound: Instant?
    private var roundCount: Int = 0
    private var optimistic: StreamID?
    /// The pieces that a seed has sent in the last seconds, and their first receivers.
    private var recent: [Int: (receiver: StreamID, at: Instant)] = [:]

    /// Gives unused slots to waiting peers.
    func fill(_ peers: inout [TorrentPeer], _ resources: inout TorrentResources) {
        let waiting: [Int] = peers.indices.filter { peers[$0].isChoked && peers[$0].isInterested }
        guard !waiting.isEmpty else { return }
        let free: Int = resources.options.uploadSlots - active(peers, now: resources.now).count
        guard free > 0 else { return }
        for index in ranked(waiting, peers).prefix(free) { Self.setChoked(false, &peers[index], &resources) }
    }

    /// Chokes a seed's peer whose next request is for a piece that another peer has just been sent, provided that peers
    /// wait for slots and another piece can be sent now. Rarest first can't avoid such duplicates, because a piece is
    /// announced only when it is complete.
    mutating func avoidDuplicate(at index: Int, _ peers: inout [TorrentPeer], _ resources: inout TorrentResources) {
        func isFresh(_ peer: TorrentPeer) -> Bool {
            peer.requestedBlocks.first.map { recent[$0.piece]?.receiver ?? peer.stream == peer.stream } ?? false
        }
        guard let piece = peers[index].requestedBlocks.first?.piece else { return }
        if isFresh(peers[index]) {
            recent[piece] = (peers[index].stream, recent[piece]?.at ?? resources.now)
        } else if peers.contains(where: isFresh), peers.contains(where: { $0.isChoked && $0.isInterested }) {
            Self.setChoked(true, &peers[index], &resources)
            peers[index].lastServed = resources.now
        }
    }

    /// Call it once a second.
    mutating func tick(_ peers: inout [TorrentPeer], _ resources: inout TorrentResources) {
        let (now, slots): (Instant, Int) = (resources.now, resources.options.uploadSlots)
        recent = recent.filter { now < $0.value.at + Self.spreadTime }
        var contenders: [Int] = active(peers, now: now)
        let isRound: Bool = now >= nextRound ?? now + Self.roundTime
        let holder: Standing? = peers.first { $0.stream == optimistic && $0.isInterested }.map(Standing.init)
        if holder == .freeRider || isRound && (roundCount % 3 == 0 || holder == nil) { draw(from: peers, &resources) }
        if isRound {
            contenders = peers.indices.filter { peers[$0].isInterested }
            (nextRound, roundCount) = (nil, roundCount + 1)
        } else {
            // A peer doesn't keep a slot from one of better standing until the next round.
            let worst: Standing =
                contenders.filter { peers[$0].stream != optimistic }.map { Standing(peers[$0]) }.max() ?? .owed
            contenders += peers.indices.filter {
                let peer: TorrentPeer = peers[$0]
                return peer.isChoked && peer.isInterested && (Standing(peer) < worst || peer.stream == optimistic)
            }
        }
        nextRound = nextRound ?? now + Self.roundTime
        for (rank, index) in ranked(contenders, peers).enumerated() {
            Self.setChoked(rank >= slots, &peers[index], &resources)
        }
    }

    /// Chooses the optimistic peer. Those with few pieces are likelier to win, because they can't reciprocate yet.
    private mutating func draw(from peers: [TorrentPeer], _ resources: inout TorrentResources) {
        let drawn: [TorrentPeer] = peers.filter { $0.isChoked && $0.isInterested && Standing($0) != .freeRider }
            .shuffled(using: &resources.context.random)
        optimistic = drawn.prefix(3).min { $0.pieces.count < $1.pieces.count }?.stream
    }

    /// The peers that use a slot.
    private func active(_ peers: [TorrentPeer], now: Instant) -> [Int] {
        peers.indices.filter {
            !peers[$0].isChoked
                && (!peers[$0].requestedBlocks.isEmpty
                    || peers[$0].isInterested && now < peers[$0].lastServed + Self.grace)
        }
    }

    private func ranked(_ indices: [Int], _ peers: [TorrentPeer]) -> [Int] {
        func key(_ index: Int) -> (Int, Int, Standing, Instant, Int) {
            let standing: Standing = Standing(peers[index])
            let isFirst: Bool = peers[index].stream == optimistic || standing == .owed
            return (isFirst ? 0 : 1, -peers[index].rate.bytesPerSecond, standing, peers[index].lastServed, index)
        }
        return indices.sorted { key($0) < key($1) }
    }

    private static func setChoked(_ isChoked: Bool, _ peer: inout TorrentPeer, _ resources: inout TorrentResources) {
        guard peer.isChoked != isChoked else { return }
        (peer.isChoked, peer.requestedBlocks) = (isChoked, [])
        if !isChoked { peer.lastServed = resources.now }
        resources.send(isChoked ? .choke : .unchoke, to: peer.stream)
    }
}
