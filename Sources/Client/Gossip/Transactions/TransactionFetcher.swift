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
/// pending request. After a timeout it gets no request until it has responded, or a minute has passed.
///
/// A request before the end of `arrivalWait` is *early*. It goes only to a peer that should respond by then, and if that peer
/// hasn't, the other announcers are asked. So a peer gains nothing by announcing first.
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

    /// How long a late request blocks further requests to its peer.
    private static let lateRequestTimeout: Duration = .seconds(55)

    /// How long a blob transaction waits for announcers with enough cells.
    private static let cellsWait: Duration = .seconds(30)
    private static let maxStrikes: UInt8 = 3

    let limits: TransactionGossipLimits
    var pushDelay: PushDelay
    private var wanted: [Hash32: Wanted] = [:]
    private var sources: [ConnectionID: Source] = [:]
    /// The keys of `sources`, ascending.
    private var order: [ConnectionID] = []
    /// Hashes that may still be pushed, with the ends of their `pushDelay` and of their `arrivalWait`.
    private var early: Deque<(hash: Hash32, due: Instant, until: Instant)> = []
    /// Hashes with the end of their `arrivalWait`.
    private var waiting = Deque<(hash: Hash32, due: Instant)>()
    /// Blob transactions of which too few cells were announced, with the time at which they are given up.
    private var incomplete: Deque<(hash: Hash32, due: Instant)> = []
    private var timeouts = DeadlineHeap<ConnectionID>()
    private var nextTimeout: Instant?
    private var nextRequestID: UInt64
    private var random: NodeRandom

    init(limits: TransactionGossipLimits, random: NodeRandom) {
        self.limits = limits
        self.random = random
        pushDelay = PushDelay(limits: limits)
        nextRequestID = self.random.next()
    }

    var deadline: Instant? {
        .earliest(.earliest(early.first?.due, waiting.first?.due), incomplete.first?.due, nextTimeout)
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
    /// - Parameter isOverdue: whether the node has already waited for the transaction, after its short ID arrived.
    /// - Parameter isBeingChecked: whether a copy with blobs has arrived, which may still fail.
    /// - Returns: whether the hash is queued, so that `advance` may request it now.
    mutating func announced(
        _ offer: GossipPeer.Offer, by peer: Peer, isOverdue: Bool = false, isBeingChecked: Bool = false, now: Instant
    ) -> Bool {
        let (entry, connection) = (offer.entry, peer.connection)
        guard !isAnnounced(entry.hash, by: connection) else { return announcedAgain(offer, by: connection) }
        guard hasRoom(peer) else { return false }
        let announcer = Wanted.Announcer(
            cells: offer.cells, connection: connection, type: entry.type, size: entry.size, isStated: offer.isStated,
            sendsCells: offer.isBlob && EthVersion(of: peer).hasCells)
        if wanted[entry.hash]?.announcers.append(announcer) == nil {
            var new = Wanted(stage: isBeingChecked ? .checking : .queued, announcers: [announcer])
            // A transaction that the peer has offered before won't be pushed again.
            if offer.isStated, !offer.isBlob, !(isOverdue && pushDelay.isAtLimit) {
                wait(for: entry.hash, isOverdue ? .zero : delay(of: entry, from: connection, now: now), &new, now: now)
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
    private mutating func delay(of entry: Entry, from connection: ConnectionID, now: Instant) -> Duration {
        guard pushDelay.applies(toBytes: entry.size) || sources[connection]?.lastWait == now else { return .zero }
        sources[connection]?.lastWait = now
        return pushDelay.wait
    }

    private mutating func wait(for hash: Hash32, _ delay: Duration, _ new: inout Wanted, now: Instant) {
        let until = now + limits.arrivalWait
        waiting.append((hash, until))
        guard delay > .zero else { return new.earlyUntil = until }
        new.stage = .waiting
        if delay < limits.arrivalWait { early.append((hash, now + delay, until)) }
    }

    /// Learns from a message whether the node waits too briefly or too long for pushes.
    mutating func adjustDelay(
        to transactions: [PooledTransaction], isPushed: Bool, _ shortIDs: borrowing ShortIDExchange
    ) {
        if isPushed, pushDelay.isAtLimit { return }
        for pooled in transactions where pooled.transaction.isSmall {
            if !isPushed, contains(pooled.hash) { return pushDelay.requestWasNeeded() }
            if isPushed, isEarly(pooled.hash) || shortIDs.wasExpanded(pooled.hash) { return pushDelay.pushWasLate() }
        }
    }

    /// Whether the node has stopped waiting for a push before the end of `arrivalWait`.
    private func isEarly(_ hash: Hash32) -> Bool { wanted[hash]?.earlyUntil != nil }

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
    mutating func answered(_ id: UInt64, by peer: Peer, now: Instant) -> Source.Flight? {
        guard let flight = sources[peer.connection]?.flight, flight.id == id else { return nil }
        sources[peer.connection]?.flight = nil
        sources[peer.connection]?.responseTime = now - flight.sentAt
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
    ///
    /// - Parameter cells: has the transactions that wait for their blobs. A peer is asked for no more than fit there.
    mutating func advance(_ out: inout Outbox<TransactionGossipAction>, cells: CellFetcher, now: Instant) {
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
                sources[connection]?.responseTime = now - flight.sentAt
                timeouts.set(connection, to: now + source.peer.scaled(Self.lateRequestTimeout))
                // The other announcers are asked next. This one stays, because its response may be cut off.
                for hash in flight.hashes where wanted[hash]?.stage == .fetching(connection) { queue(hash) }
            }
        }
        endWaits(now: now)
        for request in requests(cells, now: now) {
            out.append(.send(.getPooledTransactions(requestID: request.id, request.hashes), to: [request.peer]))
        }
    }

    /// Creates a request for each idle peer that has announced something queued. A random peer comes first, so that the
    /// load is spread.
    private mutating func requests(_ cells: CellFetcher, now: Instant) -> [Request] {
        guard !order.isEmpty, !wanted.isEmpty else { return [] }
        var requests: [Request] = []
        let start = Int.random(in: 0..<order.count, using: &random)
        let idle: [(peer: Peer, isReliable: Bool)] = (order[start...] + order[..<start]).compactMap(idlePeer)
        for (peer, isReliable) in idle.filter(\.isReliable) + idle.filter({ !$0.isReliable }) {
            let connection: ConnectionID = peer.connection
            let expected = isReliable ? now + (sources[connection]?.responseTime ?? .zero) : .distantFuture
            let hashes = claim(connection, cellRoom: cells.room(for: connection), expected: expected, now: now)
            guard !hashes.isEmpty else { continue }
            let request = Request(id: nextRequestID, peer: peer, hashes: hashes)
            nextRequestID &+= 1
            sources[connection]?.flight = Source.Flight(id: request.id, hashes: hashes, sentAt: now)
            setTimeout(of: connection, now + peer.scaled(limits.requestTimeout))
            requests.append(request)
        }
        return requests
    }

    /// The peer of a connection, if it has no pending request and its lines aren't empty.
    private func idlePeer(_ connection: ConnectionID) -> (peer: Peer, isReliable: Bool)? {
        guard let source = sources[connection], source.flight == nil, !(source.line.isEmpty && source.cellLine.isEmpty)
        else { return nil }
        return (source.peer, source.lacking <= limits.maxLacking)
    }

    /// Takes the first queued hashes from the peer's lines, up to the limits of a request.
    ///
    /// - Parameter expected: when the peer would respond.
    private mutating func claim(_ connection: ConnectionID, cellRoom: Int, expected: Instant, now: Instant) -> [Hash32]
    {
        var hashes: [Hash32] = []
        var bytes = 0
        var cellRoom = cellRoom
        // Stop if another transaction of average size wouldn't fit: votes and blocks wait behind the response.
        while hashes.count < limits.hashesPerRequest, bytes + bytes / max(1, hashes.count) <= limits.bytesPerRequest,
            let hash = sources[connection]?.line.popFirst()
                ?? (cellRoom > 0 ? sources[connection]?.cellLine.popFirst() : nil)
        {
            guard let index = wanted[hash]?.announcers.firstIndex(where: { $0.connection == connection }) else {
                continue
            }
            wanted[hash]?.announcers[index].isInLine = false
            guard wanted[hash]?.mayBeRequested(from: index, expected: expected) == true else {
                if wanted[hash]?.isIncomplete == true, wanted[hash]?.expires == false {
                    wanted[hash]?.expires = true
                    incomplete.append((hash, now + Self.cellsWait))
                }
                continue
            }
            if wanted[hash]?.announcers[index].sendsCells == true { cellRoom -= 1 }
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
    /// Queues the hashes whose waits have ended, and gives up incomplete ones.
    private mutating func endWaits(now: Instant) {
        if let due = early.first?.due, due <= now {
            let horizon = now + pushDelay.slack
            while let (hash, due, until) = early.first, due <= horizon || wanted[hash]?.stage != .waiting {
                early.removeFirst()
                guard wanted[hash]?.stage == .waiting else { continue }
                wanted[hash]?.earlyUntil = until
                queue(hash)
            }
        }
        if let due = waiting.first?.due, due <= now {
            // An early request gets all of its time.
            while let (hash, due) = waiting.first,
                due <= now + (isEarly(hash) ? .zero : limits.gatherSlack) || wanted[hash] == nil
            {
                waiting.removeFirst()
                guard isEarly(hash) || wanted[hash]?.stage == .waiting else { continue }
                wanted[hash]?.earlyUntil = nil
                if wanted[hash]?.stage != .checking { queue(hash) }
            }
        }
        while let (hash, due) = incomplete.first, due <= now {
            incomplete.removeFirst()
            if wanted[hash]?.isIncomplete == true { forget(hash) } else { wanted[hash]?.expires = false }
        }
    }

    /// Queues a hash: adds it to the lines of its announcers.
    private mutating func queue(_ hash: Hash32) {
        guard var known = wanted.removeValue(forKey: hash) else { return }
        known.stage = .queued
        for index in known.announcers.indices where !known.announcers[index].isInLine {
            let connection = known.announcers[index].connection
            guard var source = sources.removeValue(forKey: connection) else { continue }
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

    /// Removes an announcer that has sent no cells.
    mutating func lacksCells(of hash: Hash32, _ connection: ConnectionID) { abandon(hash, by: connection) }

    /// The announcers to ask for cells, the least suspect first. Cells of several peers are combined only if none has enough,
    /// because false ones then have no known sender.
    func cellHolders(of hash: Hash32) -> [Wanted.Announcer] {
        let holders = (wanted[hash]?.announcers ?? []).filter(\.sendsCells)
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
