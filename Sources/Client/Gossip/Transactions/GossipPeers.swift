import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// The peers of transaction gossip, ordered by connection id. They can be changed in place, without a copy.
struct GossipPeers: Sendable {
    /// The maximum number of offers in one peer's backlog, and in all together (about 34 MB).
    private static let maxBacklog: (perPeer: Int, total: Int) = (32_768, 524_288)

    private(set) var connections: [ConnectionID] = []
    private(set) var ids: [NodeID] = []
    var states: [GossipPeer] = []
    var knowledge: PeerKnowledge = PeerKnowledge()
    var forecast: LackForecast = .init()
    var shortIDs: ShortIDExchange
    /// When to look at the backlogs and the deferred transactions again.
    var retryDue: Instant?

    var isEmpty: Bool { states.isEmpty }

    /// The index of a peer in `states`; nil if it isn't there.
    func index(of peer: Peer) -> Int? { index(of: peer.connection) }

    func index(of connection: ConnectionID) -> Int? {
        let index = lowerBound(connection)
        return index < connections.count && connections[index] == connection ? index : nil
    }

    /// Returns the indices of the peers that `choose` selects by ID. Browser tabs are excluded, because they forward
    /// nothing.
    func nodes(chosenBy choose: ([NodeID]) -> [Int]) -> [Int] {
        guard connections.contains(where: \.isBrowser) else { return choose(ids) }
        let nodes: [Int] = connections.indices.filter { !connections[$0].isBrowser }
        return choose(nodes.map { ids[$0] }).map { nodes[$0] }
    }

    /// Adds a peer, and returns its index.
    mutating func insert(_ peer: Peer, rank: UInt64, limits: TransactionGossipLimits, now: Instant) -> Int {
        let index: Int = lowerBound(peer.connection)
        connections.insert(peer.connection, at: index)
        ids.insert(peer.id, at: index)
        states.insert(GossipPeer(peer, column: knowledge.addColumn(), rank: rank, limits: limits, now: now), at: index)
        shortIDs.peerJoined(peer)
        return index
    }

    mutating func remove(_ peer: Peer) {
        guard let index = index(of: peer) else { return }
        connections.remove(at: index)
        ids.remove(at: index)
        shortIDs.peerLeft(peer)
        forecast.peerLeft(peer.connection)
        knowledge.removeColumn(states.remove(at: index).column)
    }

    /// Returns whether the peer at an index has a transaction, was only sent its announcement, or neither.
    func knowledge(of hash: Hash32, at index: Int) -> PeerKnowledge.State { knowledge[hash, states[index].column] }

    /// Records that the peer at an index knows a transaction. Returns false if that was recorded already.
    @discardableResult
    mutating func record(_ hash: Hash32, as state: PeerKnowledge.State = .held, at index: Int) -> Bool {
        knowledge.insert(hash, states[index].column, as: state)
    }

    /// Records that the peer at an index has pushed or announced a transaction.
    mutating func offered(_ hash: Hash32, by index: Int, now: Instant) {
        record(hash, at: index)
        forecast.offered(hash, by: connections[index], now: now)
    }

    /// Records the peers that announced a transaction before it arrived: by its hash, or by its short ID.
    mutating func recordArrival(of hash: Hash32, _ fetcher: borrowing TransactionFetcher) {
        for connection in fetcher.announcers(of: hash) + shortIDs.arrived(hash) {
            if let index = index(of: connection) { record(hash, at: index) }
        }
    }

    /// The connections of the peers that are known to have a transaction.
    func holders(of hash: Hash32) -> [ConnectionID] {
        states.indices.filter { knowledge(of: hash, at: $0) == .held }.map { connections[$0] }
    }

    /// Appends an offer to a peer's backlog. Beyond the peer's share, the oldest offers are dropped.
    mutating func postpone(_ offer: GossipPeer.Offer, of index: Int, now: Instant) {
        retryDue = retryDue ?? now + TransactionGossip.retryInterval
        let limit: Int = min(Self.maxBacklog.perPeer, Self.maxBacklog.total / ids.count)
        states[index].backlog.append(offer)
        states[index].backlog.removeFirst(max(0, states[index].backlog.count - limit))
    }

    /// Appends the offers of a transaction that can't be handled now to the backlogs of their peers.
    mutating func postpone(_ offers: [(connection: ConnectionID, offer: GossipPeer.Offer)], now: Instant) {
        for (connection, offer) in offers {
            if let index = index(of: connection) { postpone(offer, of: index, now: now) }
        }
    }

    /// Adds a transaction to the backlogs of the peers that have it, because the copy that arrived wasn't used.
    mutating func fetchAgain(_ transaction: Transaction, from holders: [Peer], now: Instant) {
        for peer in holders {
            guard let index = index(of: peer) else { continue }
            postpone(GossipPeer.Offer(entry: .init(transaction), isStated: false), of: index, now: now)
        }
    }

    private func lowerBound(_ connection: ConnectionID) -> Int {
        connections.partitioningIndex { $0 >= connection }
    }
}

extension GossipPeers {
    /// Returns, for each peer, whether a node that hurries pushes a transaction to it (`PushChoice.likeliest`).
    mutating func choosePushes(
        of entry: PoolEntry, _ choice: PushChoice, _ link: Downlink, congested: Set<ConnectionID>
    ) -> [Bool] {
        var isDirect: [Bool] = Array(repeating: false, count: states.count)
        let lacking = states.indices.filter { knowledge(of: entry.hash, at: $0) == .unknown }
        let candidates = lacking.filter { !connections[$0].isBrowser }
        let receivers = candidates.map { connections[$0] }
        let chosen = choice.likeliest(
            receivers.map { link.roundTrips[$0] ?? .seconds(60) },
            of: candidates.count + states.count - lacking.count, topic: entry.sender.bytes,
            bytes: entry.transaction.size
        ) { forecast.chance(that: receivers[$0], lacks: entry.hash, guess: $1) }
        // The silence of a peer that doesn't read shows nothing.
        forecast.sent(entry.hash, to: receivers.filter { !congested.contains($0) })
        for index in chosen { isDirect[candidates[index]] = true }
        return isDirect
    }
}
