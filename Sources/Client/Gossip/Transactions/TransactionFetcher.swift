import Chain
import DequeModule
import DevP2P
import EthWire
import Primitives
import SansIO

/// Fetches announced transactions, each from one peer at a time; the other announcers are alternates (go-ethereum
/// eth/fetcher/tx_fetcher.go).
///
/// A hash first waits for half a second, because the transaction may arrive without a request. Then it is queued, and
/// then fetched. Blob transactions are never pushed, so they don't wait. A hash is removed when the transaction arrives
/// from any peer (with valid blobs, if it has any), or when no announcer is left. A peer has at most one pending
/// request. After a timeout it gets no request until it has responded, or a minute has passed.
///
/// The cost of an announcement is proportional to its length. Counts are kept up to date, and a queued hash is added to
/// each announcer's own queue (`Source.line`), so no search is needed.
struct TransactionFetcher: Sendable {
    typealias Entry = TransactionAnnouncements.Entry

    /// A request to be sent.
    struct Request: Sendable {
        let id: UInt64
        let peer: Peer
        let hashes: [Hash32]
    }

    struct Wanted: Sendable {
        enum Stage: Equatable, Sendable {
            case waiting
            case queued
            case fetching(ConnectionID)
            /// It has arrived, and its blobs are being checked.
            case checking
        }

        struct Announcer: Sendable {
            let connection: ConnectionID
            let type: UInt8
            let size: UInt32
            /// Whether type and size come from the peer's announcement. Only then is a mismatch an offence.
            let isStated: Bool
            /// Whether the hash is in the announcer's line.
            var isInLine = false

            func isHonest(about transaction: PooledTransaction, _ peer: Peer) -> Bool {
                !isStated
                    || type == transaction.transaction.type.rawValue
                        && EthVersion(of: peer).allows(announcedSize: size, of: transaction)
            }
        }

        var stage = Stage.waiting
        var announcers: [Announcer]
    }

    struct Source: Sendable {
        /// A request that awaits its response.
        struct Flight: Sendable {
            let id: UInt64
            let hashes: [Hash32]
            let sentAt: Instant
            var isLate: Bool = false
        }

        let peer: Peer
        /// The number of wanted hashes that it has announced.
        var count = 0
        /// The hashes that it has announced, some of them no longer wanted.
        var announced: HashLine
        /// The queued hashes that it can be asked for, in order. Some may no longer be wanted, or be requested from
        /// another peer.
        var line: HashLine
        var flight: Flight?
        /// The ids of the latest requests that were given up. Responses to them are ignored.
        var givenUp: [UInt64] = []
        /// The number of requested transactions that it lacked, minus those that it delivered; at most one more than
        /// `maxLacking`.
        var lacking = 0

        init(_ peer: Peer, capacity: Int) {
            self.peer = peer
            announced = HashLine(capacity: 2 * capacity)
            line = HashLine(capacity: 2 * capacity)
        }
    }

    /// How long a late request blocks further requests to its peer.
    private static let lateRequestTimeout: Duration = .seconds(55)

    let limits: TransactionGossipLimits
    private var wanted: [Hash32: Wanted] = [:]
    private var sources: [ConnectionID: Source] = [:]
    /// The keys of `sources`, ascending.
    private var order: [ConnectionID] = []
    /// Hashes that may still arrive without a request, with the time at which they are queued.
    private var waiting = Deque<(hash: Hash32, due: Instant)>()
    private var timeouts = DeadlineHeap<ConnectionID>()
    private var nextTimeout: Instant?
    private var nextRequestID: UInt64
    private var random: NodeRandom

    init(limits: TransactionGossipLimits, random: NodeRandom) {
        self.limits = limits
        self.random = random
        nextRequestID = self.random.next()
    }

    var deadline: Instant? { .earliest(waiting.first?.due, nextTimeout) }

    mutating func peerJoined(_ peer: Peer) {
        guard sources[peer.connection] == nil else { return }
        sources[peer.connection] = Source(peer, capacity: limits.announcedPerPeer)
        order.insert(peer.connection, at: order.firstIndex { $0 > peer.connection } ?? order.endIndex)
    }

    /// Removes a peer. Hashes that only it had announced are given up.
    mutating func peerLeft(_ peer: Peer) {
        guard let source = sources.removeValue(forKey: peer.connection) else { return }
        order.removeAll { $0 == peer.connection }
        setTimeout(of: peer.connection, nil)
        for hash in source.announced.hashes { abandon(hash, by: peer.connection) }
    }

    /// Whether another announcement of the peer is accepted. Each peer has its own limit. Once the total limit is
    /// reached, a peer gets only an equal share, so an attacker's unresponsive peers can't crowd out the others.
    func hasRoom(_ peer: Peer) -> Bool {
        guard let count = sources[peer.connection]?.count, count < limits.announcedPerPeer else { return false }
        return wanted.count < limits.maxAnnounced || count < limits.maxAnnounced / sources.count
    }

    /// Records an announcement of an unknown transaction. Beyond the limits it is ignored.
    ///
    /// - Parameter isStated: false if this node derived the entry from a transaction that the peer offered earlier.
    ///   That transaction won't be pushed again, so it doesn't wait.
    /// - Parameter isOverdue: whether the node has already waited for the transaction, after its short ID arrived.
    /// - Returns: whether the hash is queued, so that `advance` may request it now.
    mutating func announced(_ entry: Entry, by peer: Peer, isStated: Bool = true, isOverdue: Bool = false, now: Instant)
        -> Bool
    {
        let connection = peer.connection
        guard hasRoom(peer), !isAnnounced(entry.hash, by: connection) else { return false }
        let announcer = Wanted.Announcer(connection: connection, type: entry.type, size: entry.size, isStated: isStated)
        if wanted[entry.hash]?.announcers.append(announcer) == nil {
            let waits: Bool = isStated && !isOverdue && entry.type != TransactionType.blob.rawValue
            wanted[entry.hash] = Wanted(stage: waits ? .waiting : .queued, announcers: [announcer])
            if waits { waiting.append((entry.hash, now + limits.arrivalWait)) }
        }
        if var source = sources.removeValue(forKey: connection) {
            source.count += 1
            source.announced.append(entry.hash) { isAnnounced($0, by: connection) }
            sources[connection] = source
        }
        guard wanted[entry.hash]?.stage == .queued else { return false }
        queue(entry.hash)
        return true
    }

    /// The connections of the peers that have announced a wanted transaction.
    func announcers(of hash: Hash32) -> [ConnectionID] { wanted[hash]?.announcers.map(\.connection) ?? [] }

    /// Removes a transaction that has arrived.
    ///
    /// - Returns: the peers that announced it, and whether each gave the correct type and size.
    mutating func arrived(_ transaction: PooledTransaction) -> [(peer: Peer, isHonest: Bool)] {
        remove(transaction.hash).compactMap { announcer in
            sources[announcer.connection].map { ($0.peer, announcer.isHonest(about: transaction, $0.peer)) }
        }
    }

    /// Notes that a blob transaction has arrived and is being checked.
    ///
    /// Its hash doesn't commit to the sidecar. So the other announcers are asked if the blobs are invalid (`retry`),
    /// and only the sender's own announcement can be compared with this copy.
    ///
    /// - Returns: whether the sender announced the correct type and size.
    mutating func checking(_ transaction: PooledTransaction, from peer: Peer) -> Bool {
        let hash = transaction.hash
        wanted[hash]?.stage = .checking
        guard let own = wanted[hash]?.announcers.first(where: { $0.connection == peer.connection }) else { return true }
        abandon(hash, by: peer.connection)
        return own.isHonest(about: transaction, peer)
    }

    /// Queues a transaction for another announcer, because its blobs were invalid.
    ///
    /// - Returns: whether it was being checked, and there is another announcer.
    mutating func retry(_ hash: Hash32) -> Bool {
        guard wanted[hash]?.stage == .checking else { return false }
        queue(hash)
        return true
    }

    /// Handles a blob transaction that wasn't validated, because of its encoding or a lack of capacity. The other
    /// announcers are asked for it.
    mutating func failed(_ hash: Hash32, by peer: Peer) {
        abandon(hash, by: peer.connection)
        _ = retry(hash)
    }

    /// Removes a transaction that is no longer wanted, although it hasn't arrived.
    mutating func forget(_ hash: Hash32) { _ = remove(hash) }

    /// Returns the request that a peer has responded to, in time or late; nil if there was none.
    mutating func answered(_ id: UInt64, by peer: Peer) -> Source.Flight? {
        guard let flight = sources[peer.connection]?.flight, flight.id == id else { return nil }
        sources[peer.connection]?.flight = nil
        setTimeout(of: peer.connection, nil)
        return flight
    }

    /// Whether a request to a peer was abandoned. Returns true only once for each request.
    mutating func wasGivenUp(_ id: UInt64, at peer: Peer) -> Bool {
        guard let index = sources[peer.connection]?.givenUp.firstIndex(of: id) else { return false }
        sources[peer.connection]?.givenUp.remove(at: index)
        return true
    }

    /// Handles the requested hashes that a response omitted. The peer lacks those before the last delivered hash. Later
    /// ones were cut off, and may be requested again.
    ///
    /// An honest peer may lack what it announced, because the transaction has since been replaced, evicted or mined. So
    /// this is no offence, but a peer that lacks many more than it delivers is asked last.
    mutating func settle(_ flight: Source.Flight, delivered: Set<Hash32>, by peer: Peer) {
        let last = flight.hashes.lastIndex { delivered.contains($0) } ?? flight.hashes.endIndex - 1
        var change = -delivered.count
        for (index, hash) in flight.hashes.enumerated() where !delivered.contains(hash) {
            let isFetched = wanted[hash]?.stage == .fetching(peer.connection)
            if index <= last {
                if isFetched { change += 1 }
                abandon(hash, by: peer.connection)
            } else if isFetched {
                queue(hash)
            }
        }
        let lacking = (sources[peer.connection]?.lacking ?? 0) + change
        sources[peer.connection]?.lacking = min(max(0, lacking), limits.maxLacking + 1)
    }

    /// Handles what is due: reports the peers whose requests have timed out, and sends new requests.
    mutating func advance(_ out: inout Outbox<TransactionGossipAction>, now: Instant) {
        defer { nextTimeout = timeouts.next }
        while let connection = timeouts.popDue(now) {
            guard let source = sources[connection], let flight = source.flight else { continue }
            if flight.isLate {
                sources[connection]?.flight = nil
                sources[connection]?.lacking = limits.maxLacking + 1
                sources[connection]?.givenUp = source.givenUp.suffix(15) + [flight.id]
                for hash in flight.hashes { abandon(hash, by: connection) }
            } else {
                out.append(.offence(.requestTimeout, by: source.peer))
                sources[connection]?.flight?.isLate = true
                timeouts.set(connection, to: now + source.peer.scaled(Self.lateRequestTimeout))
                // The other announcers are asked next. This one stays, because its response may be cut off.
                for hash in flight.hashes where wanted[hash]?.stage == .fetching(connection) { queue(hash) }
            }
        }
        if let due = waiting.first?.due, due <= now {
            while let (hash, due) = waiting.first, due <= now + limits.gatherSlack {
                waiting.removeFirst()
                if wanted[hash]?.stage == .waiting { queue(hash) }
            }
        }
        for request in requests(now: now) {
            out.append(.send(.getPooledTransactions(requestID: request.id, request.hashes), to: [request.peer]))
        }
    }

    /// Creates a request for each idle peer that has announced something queued. A random peer comes first, so that the
    /// load is spread.
    private mutating func requests(now: Instant) -> [Request] {
        guard !order.isEmpty, !wanted.isEmpty else { return [] }
        var requests: [Request] = []
        let start = Int.random(in: 0..<order.count, using: &random)
        let idle: [(peer: Peer, isReliable: Bool)] = (order[start...] + order[..<start]).compactMap(idlePeer)
        for (peer, _) in idle.filter(\.isReliable) + idle.filter({ !$0.isReliable }) {
            let connection: ConnectionID = peer.connection
            let hashes = claim(connection)
            guard !hashes.isEmpty else { continue }
            let request = Request(id: nextRequestID, peer: peer, hashes: hashes)
            nextRequestID &+= 1
            sources[connection]?.flight = Source.Flight(id: request.id, hashes: hashes, sentAt: now)
            setTimeout(of: connection, now + peer.scaled(limits.requestTimeout))
            requests.append(request)
        }
        return requests
    }

    /// The peer of a connection, if it has no pending request and its line isn't empty.
    private func idlePeer(_ connection: ConnectionID) -> (peer: Peer, isReliable: Bool)? {
        guard let source = sources[connection], source.flight == nil, !source.line.isEmpty else { return nil }
        return (source.peer, source.lacking <= limits.maxLacking)
    }

    /// Takes the first queued hashes from the peer's line, up to the limits of a request.
    private mutating func claim(_ connection: ConnectionID) -> [Hash32] {
        var hashes: [Hash32] = []
        var bytes = 0
        // Stop if another transaction of average size wouldn't fit: votes and blocks wait behind the response.
        while hashes.count < limits.hashesPerRequest, bytes + bytes / max(1, hashes.count) <= limits.bytesPerRequest,
            let hash = sources[connection]?.line.popFirst()
        {
            guard let index = wanted[hash]?.announcers.firstIndex(where: { $0.connection == connection }) else {
                continue
            }
            wanted[hash]?.announcers[index].isInLine = false
            guard wanted[hash]?.stage == .queued else { continue }
            wanted[hash]?.stage = .fetching(connection)
            hashes.append(hash)
            bytes += Int(wanted[hash]?.announcers[index].size ?? 0)
        }
        return hashes
    }

    private mutating func setTimeout(of connection: ConnectionID, _ moment: Instant?) {
        timeouts.set(connection, to: moment)
        nextTimeout = timeouts.next
    }

    private func isAnnounced(_ hash: Hash32, by connection: ConnectionID) -> Bool {
        wanted[hash]?.announcers.contains { $0.connection == connection } ?? false
    }
}

// Changes of a hash's state.
extension TransactionFetcher {
    /// Queues a hash: adds it to the lines of its announcers.
    private mutating func queue(_ hash: Hash32) {
        guard var known = wanted.removeValue(forKey: hash) else { return }
        known.stage = .queued
        for index in known.announcers.indices where !known.announcers[index].isInLine {
            let connection = known.announcers[index].connection
            guard var source = sources.removeValue(forKey: connection) else { continue }
            known.announcers[index].isInLine = true
            source.line.append(hash) { isAnnounced($0, by: connection) }
            sources[connection] = source
        }
        wanted[hash] = known
    }

    /// Removes a peer from the announcers of a hash. If it was the last one, the hash is given up.
    private mutating func abandon(_ hash: Hash32, by connection: ConnectionID) {
        guard let index = wanted[hash]?.announcers.firstIndex(where: { $0.connection == connection }) else { return }
        wanted[hash]?.announcers.remove(at: index)
        sources[connection]?.count -= 1
        if wanted[hash]?.announcers.isEmpty ?? true {
            wanted[hash] = nil
        } else if wanted[hash]?.stage == .fetching(connection) {
            queue(hash)
        }
    }

    /// Removes a hash. Returns its announcers.
    private mutating func remove(_ hash: Hash32) -> [Wanted.Announcer] {
        guard let announcers = wanted.removeValue(forKey: hash)?.announcers else { return [] }
        for announcer in announcers { sources[announcer.connection]?.count -= 1 }
        return announcers
    }
}
