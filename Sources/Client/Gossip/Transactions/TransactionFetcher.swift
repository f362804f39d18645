import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// Fetches announced transactions, each from one peer at a time; the other announcers are alternates (go-ethereum
/// eth/fetcher/tx_fetcher.go).
///
/// A hash first waits while a push is likely (`PushDelay`). Then it is queued, and then fetched. It is removed when the
/// transaction arrives from any peer (with valid blobs, if it has any), or when no announcer is left. A peer has at most one
/// pending request, and `FetchBudget` limits all of them together. If a request is late (`PendingFetch`), the other announcers are
/// asked, so a peer gains little by announcing first.
///
/// The cost of an announcement is proportional to its length. Counts are kept up to date, and a queued hash is added to
/// each announcer's own queue (`Source.line`), so no search is needed.
struct TransactionFetcher: Sendable {
    typealias Entry = TransactionAnnouncements.Entry

    /// How long a blob transaction waits for announcers with enough cells.
    private static let cellsWait: Duration = .seconds(30)
    private static let maxStrikes: UInt8 = 3

    let limits: TransactionGossipLimits
    var pushDelay: PushDelay
    private var wanted: [Hash32: Wanted] = [:]
    private var sources: [ConnectionID: Source] = [:]
    /// The keys of `sources`, ascending.
    private var order: [ConnectionID] = []
    private var flights: [ConnectionID: TransactionRequest] = [:]
    /// Hashes that may still be pushed, with the end of their `pushDelay`. None overtakes another, which keeps nonces in order.
    private var waiting = Deque<(hash: Hash32, due: Instant)>()
    /// Blob transactions of which too few cells were announced, with the time at which they are given up.
    private var incomplete: Deque<(hash: Hash32, due: Instant)> = []
    /// The earliest `PendingFetch.checkAt`.
    private var nextCheck: Instant?
    private var nextRequestID: UInt64
    private var random: NodeRandom

    init(limits: TransactionGossipLimits, random: NodeRandom) {
        self.limits = limits
        self.random = random
        pushDelay = PushDelay(limits: limits)
        nextRequestID = self.random.next()
    }

    var deadline: Instant? { .earliest(waiting.first?.due, incomplete.first?.due, nextCheck) }

    /// The responses that aren't late, in any order.
    var expected: [Downlink.Expectation] {
        flights.values.compactMap { $0.fetch.stage == .expected ? $0.fetch.response : nil }
    }

    /// How long the link may have room for a response before it is late. It follows the fastest peer, so no peer can lengthen it.
    func patience(for peer: Peer) -> Duration {
        var fastest: Duration?
        for index in sources.values.indices where sources.values[index].peer != peer {
            fastest = min(fastest ?? sources.values[index].responseTime, sources.values[index].responseTime)
        }
        return peer.scaled(limits.patience) + min((fastest ?? .zero) * 2, peer.scaled(limits.requestTimeout) / 2)
    }

    mutating func peerJoined(_ peer: Peer) {
        guard sources[peer.connection] == nil else { return }
        sources[peer.connection] = Source(peer, capacity: limits.announcedPerPeer)
        order.insert(peer.connection, at: order.firstIndex { $0 > peer.connection } ?? order.endIndex)
    }

    /// Removes a peer. Hashes that only it had announced are given up.
    mutating func peerLeft(_ peer: Peer) {
        guard let source = sources.removeValue(forKey: peer.connection) else { return }
        order.removeAll { $0 == peer.connection }
        flights[peer.connection] = nil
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
    /// - Parameter mayWait: whether to wait for a push.
    /// - Parameter roundTrip: that of the peer; nil unless the node hurries.
    /// - Parameter isBeingChecked: whether a copy with blobs has arrived, which may still fail.
    /// - Returns: whether the hash is queued, so that `advance` may request it now.
    mutating func announced(
        _ offer: GossipPeer.Offer, by peer: Peer, mayWait: Bool = true, roundTrip: Duration? = nil,
        isBeingChecked: Bool = false, now: Instant
    ) -> Bool {
        let (entry, connection) = (offer.entry, peer.connection)
        guard !isAnnounced(entry.hash, by: connection) else { return announcedAgain(offer, by: connection) }
        guard hasRoom(peer) else { return false }
        let announcer = Wanted.Announcer(
            cells: offer.cells, connection: connection, type: entry.type, size: entry.size, isStated: offer.isStated,
            sendsCells: offer.isBlob && EthVersion(of: peer).hasCells)
        if wanted[entry.hash]?.announcers.append(announcer) == nil {
            var new = Wanted(stage: isBeingChecked ? .checking : .queued, announcers: [announcer])
            let delay = pushDelay.wait(forBytes: entry.size, roundTrip: roundTrip)
            // A transaction that the peer has offered before won't be pushed again.
            if mayWait, delay > .zero, offer.isStated, !offer.isBlob, waits(entry, from: connection, now: now) {
                new.stage = .waiting
                waiting.append((entry.hash, now + delay))
            }
            wanted[entry.hash] = new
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

    /// A transaction that is never pushed waits only to stay behind an earlier one of its message, which may have the previous nonce.
    private mutating func waits(_ entry: Entry, from connection: ConnectionID, now: Instant) -> Bool {
        guard pushDelay.applies(toBytes: entry.size) || sources[connection]?.lastWait == now else { return false }
        sources[connection]?.lastWait = now
        return true
    }

    /// Learns from a message whether the node waits too briefly or too long for pushes.
    mutating func adjustDelay(
        to transactions: [PooledTransaction], isPushed: Bool, _ shortIDs: borrowing ShortIDExchange
    ) {
        if isPushed, pushDelay.isAtLimit { return }
        for pooled in transactions where pooled.transaction.isSmall {
            if !isPushed, contains(pooled.hash) { return pushDelay.requestWasNeeded() }
            if isPushed, wanted[pooled.hash]?.stage ?? .waiting != .waiting || shortIDs.wasExpanded(pooled.hash) {
                return pushDelay.pushWasLate()
            }
        }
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

    /// Removes a transaction that is no longer wanted, although it hasn't arrived.
    mutating func forget(_ hash: Hash32) { _ = remove(hash) }

    /// Returns the request that a peer has responded to, in time or late; nil if there was none.
    mutating func answered(_ id: UInt64, by peer: Peer, now: Instant) -> TransactionRequest? {
        guard let flight = flights[peer.connection], flight.id == id else { return nil }
        flights[peer.connection] = nil
        sources[peer.connection]?.responseTime = now - flight.fetch.response.sentAt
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
    mutating func settle(_ flight: TransactionRequest, delivered: Set<Hash32>, by peer: Peer) {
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

    /// Handles the requests that are late, and the hashes whose waits have ended.
    mutating func expire(_ link: Downlink, _ out: inout Outbox<TransactionGossipAction>, now: Instant) {
        for connection in nextCheck ?? .distantFuture <= now ? flights.keys.sorted() : [] {
            while let stage = flights[connection]?.fetch.advance(link, timeout: limits.requestTimeout, now: now),
                let flight = flights[connection]
            {
                switch stage {
                case .expected: break
                // The other announcers are asked next. This one stays, because its response may be cut off.
                case .late: for hash in flight.hashes where wanted[hash]?.stage == .fetching(connection) { queue(hash) }
                case .timedOut: out.append(.offence(.requestTimeout, by: flight.fetch.peer))
                case .abandoned:
                    flights[connection] = nil
                    let givenUp = sources[connection]?.givenUp ?? []
                    sources[connection]?.lacking = limits.maxLacking + 1
                    sources[connection]?.givenUp = givenUp.suffix(15) + [flight.id]
                    for hash in flight.hashes { abandon(hash, by: connection) }
                }
            }
        }
        endWaits(now: now)
    }

    /// Sends a request to each idle peer that has announced something queued, as far as the budget allows. A random peer comes
    /// first, so that the load is spread.
    ///
    /// - Parameter cells: has the transactions that wait for their blobs. A peer is asked for no more than fit there.
    mutating func request(
        _ budget: inout FetchBudget, _ out: inout Outbox<TransactionGossipAction>, cells: CellFetcher, now: Instant
    ) {
        defer { nextCheck = flights.values.lazy.map(\.fetch.checkAt).min() }
        guard !order.isEmpty, !wanted.isEmpty else { return }
        let start = Int.random(in: 0..<order.count, using: &random)
        let idle: [(peer: Peer, isReliable: Bool)] = (order[start...] + order[..<start]).compactMap(idlePeer)
        for (peer, _) in idle.filter(\.isReliable) + idle.filter({ !$0.isReliable }) {
            let connection: ConnectionID = peer.connection
            let limit = budget.hasRoom(for: connection) ? min(limits.bytesPerRequest, budget.link.budget) : nil
            let (hashes, bytes) = claim(connection, upTo: limit, cellRoom: cells.room(for: connection), now: now)
            guard !hashes.isEmpty else { continue }
            let fetch = budget.request(bytes: bytes, of: peer, patience: patience(for: peer), now: now)
            flights[connection] = TransactionRequest(id: nextRequestID, hashes: hashes, fetch: fetch)
            out.append(.send(.getPooledTransactions(requestID: nextRequestID, hashes), to: [peer]))
            nextRequestID &+= 1
        }
    }

    /// The peer of a connection, if it has no pending request and its lines aren't empty.
    private func idlePeer(_ connection: ConnectionID) -> (peer: Peer, isReliable: Bool)? {
        guard flights[connection] == nil, let source = sources[connection], source.hasQueued
        else { return nil }
        return (source.peer, source.lacking <= limits.maxLacking)
    }

    /// Takes the first queued hashes from the peer's lines, up to the limits of a request, and returns them with their size.
    ///
    /// - Parameter limit: the size that only the last transaction may exceed; nil if the budget is used up, so that only small
    ///   ones are requested.
    private mutating func claim(_ connection: ConnectionID, upTo limit: Int?, cellRoom: Int, now: Instant)
        -> (hashes: [Hash32], bytes: Int)
    {
        var hashes: [Hash32] = []
        var bytes = 0
        var cellRoom = cellRoom
        // Stop if another transaction of average size wouldn't fit: votes and blocks wait behind the response.
        while hashes.count < limits.hashesPerRequest,
            bytes + bytes / max(1, hashes.count) <= limit ?? FetchBudget.freeBytes,
            let hash = sources[connection]?.popFirst(isLarge: limit != nil, hasCells: cellRoom > 0)
        {
            let index = wanted[hash]?.announcers.firstIndex { $0.connection == connection }
            let announcer = index.flatMap {
                wanted[hash]?.mayBeRequested(from: $0) == true ? wanted[hash]?.announcers[$0] : nil
            }
            if limit == nil, announcer?.size ?? 0 > FetchBudget.freeBytes,
                var source = sources.removeValue(forKey: connection)
            {
                source.largeLine.append(hash) { isAnnounced($0, by: connection) }
                sources[connection] = source
                continue
            }
            if let index { wanted[hash]?.announcers[index].isInLine = false }
            guard let announcer else {
                if wanted[hash]?.isIncomplete == true, wanted[hash]?.expires == false {
                    wanted[hash]?.expires = true
                    incomplete.append((hash, now + Self.cellsWait))
                }
                continue
            }
            if announcer.sendsCells { cellRoom -= 1 }
            wanted[hash]?.stage = .fetching(connection)
            hashes.append(hash)
            bytes += Int(announcer.size)
        }
        return (hashes, bytes)
    }

    private func isAnnounced(_ hash: Hash32, by connection: ConnectionID) -> Bool {
        wanted[hash]?.announcers.contains { $0.connection == connection } ?? false
    }
}

// Changes of a hash's state.
extension TransactionFetcher {
    /// Queues the hashes whose waits have ended, and gives up incomplete ones.
    private mutating func endWaits(now: Instant) {
        if let due = waiting.first?.due, due <= now {
            let horizon = now + pushDelay.slack
            while let (hash, due) = waiting.first, due <= horizon || wanted[hash]?.stage != .waiting {
                waiting.removeFirst()
                if wanted[hash]?.stage == .waiting { queue(hash) }
            }
        }
        while let (hash, due) = incomplete.first, due <= now {
            incomplete.removeFirst()
            if wanted[hash]?.isIncomplete == true { forget(hash) } else { wanted[hash]?.expires = false }
        }
    }

    /// Queues a hash: adds it to the lines of its announcers.
    ///
    /// - Parameter withCells: whether that includes those that send it without its blobs.
    private mutating func queue(_ hash: Hash32, withCells: Bool = true) {
        guard var known = wanted.removeValue(forKey: hash) else { return }
        known.stage = .queued
        for index in known.announcers.indices where !known.announcers[index].isInLine {
            let connection = known.announcers[index].connection
            guard withCells || !known.announcers[index].sendsCells, var source = sources.removeValue(forKey: connection)
            else { continue }
            known.announcers[index].isInLine = true
            if known.announcers[index].sendsCells {
                source.cellLine.append(hash) { isAnnounced($0, by: connection) }
            } else {
                source.line.append(hash) { isAnnounced($0, by: connection) }
            }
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
        } else if wanted[hash]?.stage == .fetching(connection) || wanted[hash]?.isIncomplete == true {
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

// Blob transactions. The hash doesn't commit to the sidecar, so the announcers stay until a copy has been verified.
extension TransactionFetcher {
    /// Notes that a blob transaction has arrived, and that its blobs are being fetched or checked. Only the sender's own
    /// announcement can be compared with this copy.
    ///
    /// - Returns: whether the sender announced the correct type and size.
    mutating func checking(_ transaction: PooledTransaction, from peer: Peer) -> Bool {
        wanted[transaction.hash]?.stage = .checking
        let own = wanted[transaction.hash]?.announcers.first { $0.connection == peer.connection }
        return own?.isHonest(about: transaction, peer) ?? true
    }

    /// Records that an announcer has more cells than was known. Returns whether the hash is queued.
    private mutating func announcedAgain(_ offer: GossipPeer.Offer, by connection: ConnectionID) -> Bool {
        let hash = offer.entry.hash
        guard offer.isBlob, offer.isStated,
            let index = wanted[hash]?.announcers.firstIndex(where: { $0.connection == connection }),
            let known = wanted[hash]?.announcers[index]
        else { return false }
        wanted[hash]?.announcers[index].cells = known.isStated ? known.cells.union(offer.cells) : offer.cells
        guard wanted[hash]?.stage == .queued else { return false }
        queue(hash)
        return true
    }

    /// Queues a transaction again, because its copy has failed. A single suspect is no longer asked. One of several is asked a few
    /// more times, or alone if it has enough cells.
    mutating func failed(_ hash: Hash32, suspects: [ConnectionID]) {
        for suspect in suspects {
            guard let index = wanted[hash]?.announcers.firstIndex(where: { $0.connection == suspect }),
                let known = wanted[hash]?.announcers[index]
            else { continue }
            if !known.hasEnoughCells { wanted[hash]?.announcers[index].strikes += 1 }
            if suspects.count == 1 || known.strikes + 1 >= Self.maxStrikes && !known.hasEnoughCells {
                abandon(hash, by: suspect)
            }
        }
        if wanted[hash]?.stage == .checking { queue(hash) }
    }

    func contains(_ hash: Hash32) -> Bool { wanted[hash] != nil }

    /// Lets the announcers that send whole transactions deliver one whose cells are late.
    mutating func cellsAreLate(of hash: Hash32) {
        guard let known = wanted[hash], known.stage == .checking, !known.announcers.allSatisfy(\.sendsCells) else {
            return
        }
        queue(hash, withCells: false)
    }

    /// Removes an announcer that has sent no cells.
    mutating func lacksCells(of hash: Hash32, _ connection: ConnectionID) { abandon(hash, by: connection) }

    /// The announcers to ask for cells, the least suspect first. Cells of several peers are combined only if none has enough,
    /// because false ones then have no known sender.
    func cellHolders(of hash: Hash32, besides excluded: Set<ConnectionID> = []) -> [Wanted.Announcer] {
        let holders = (wanted[hash]?.announcers ?? []).filter { $0.sendsCells && !excluded.contains($0.connection) }
        return holders.contains(where: \.hasEnoughCells)
            ? holders.filter(\.hasEnoughCells) : holders.sorted { $0.strikes < $1.strikes }
    }

    /// Removes a transaction that can't be handled now, and returns its announcements.
    mutating func withdraw(_ hash: Hash32) -> [(connection: ConnectionID, offer: GossipPeer.Offer)] {
        remove(hash).map {
            let entry = Entry(type: $0.type, size: $0.size, hash: hash)
            return ($0.connection, GossipPeer.Offer(entry: entry, isStated: $0.isStated, cells: $0.cells))
        }
    }
}
