import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Announces transactions by short IDs to peers that share `st.txids/1`, and resolves their IDs (docs/specs/txids-1.md).
///
/// Most transactions arrive in full soon after their first announcement (`PushDelay`), so their IDs need no further
/// message. The other IDs are *expanded*: every announcer is asked for an ordinary `eth` announcement, and
/// `TransactionFetcher` takes over. This type never waits for a response, so it needs no timeouts.
struct ShortIDExchange: Sendable {
    /// The result of handling a peer's message.
    enum Outcome: Sendable {
        /// The peer has these transactions, which this node has too.
        case held([Hash32])
        /// The peer requests the `eth` announcement of these transactions.
        case expand([Hash32])
        case violation
    }

    /// The number of recent transactions in each of the two generations of the index. A miss only costs an expansion.
    private static let generationSize: Int = 16_384

    private let salt: ShortIDSalt
    private var links: [ConnectionID: ShortIDLink] = [:]
    /// The hashes of the transactions that have arrived recently, by short ID.
    private var index: (young: [UInt64: Hash32], old: [UInt64: Hash32]) = ([:], [:])
    /// The announcers of each unresolved ID. Bounded by the windows of the links.
    private var announcers: [UInt64: [ConnectionID]] = [:]
    /// The IDs whose expansion was requested recently.
    private var expanded: RecentSet<UInt64> = RecentSet(capacity: generationSize, lifetime: .seconds(10))
    /// For each link with unresolved IDs, when the first one is due.
    private var due: DeadlineHeap<ConnectionID> = DeadlineHeap()
    var outbox: Outbox<(message: TxIDsMessage, peer: Peer)> = Outbox()

    init(salt: ShortIDSalt) { self.salt = salt }

    var deadline: Instant? { due.next }

    mutating func peerJoined(_ peer: Peer) {
        guard peer.shared.contains(TxIDsCapability.name) else { return }
        links[peer.connection] = ShortIDLink(peer)
        outbox.append((.salt(salt), peer))
    }

    mutating func peerLeft(_ peer: Peer) {
        guard let link = links.removeValue(forKey: peer.connection) else { return }
        for entry in link.unresolved { withdraw(entry.id, of: peer.connection) }
        due.set(peer.connection, to: nil)
    }

    /// Announces the eligible transactions to a peer, as far as its window allows.
    ///
    /// - Parameter eligibleHash: returns the hash of an eligible transaction, and nil for others.
    /// - Returns: the other transactions, which need an `eth` announcement.
    mutating func announce<Item>(_ items: [Item], to peer: Peer, eligibleHash: (Item) -> Hash32?) -> [Item] {
        guard let capacity = links[peer.connection]?.capacity, capacity > 0 else { return items }
        var (short, rest): ([Hash32], [Item]) = ([], [])
        for item in items {
            if short.count < capacity, let hash = eligibleHash(item) { short.append(hash) } else { rest.append(item) }
        }
        if !short.isEmpty, let message = links[peer.connection]?.announce(short) { outbox.append((message, peer)) }
        return rest
    }

    /// Indexes a transaction that has arrived, and returns the peers that announced its ID before.
    mutating func arrived(_ hash: Hash32) -> [ConnectionID] {
        guard !links.isEmpty else { return [] }
        let id: UInt64 = salt.id(of: hash)
        if index.young.count >= Self.generationSize { index = ([:], index.young) }
        index.young[id] = hash
        return announcers.removeValue(forKey: id) ?? []
    }

    /// Whether the node has waited for a transaction, has then requested its announcement, and still lacks it.
    func wasExpanded(_ hash: Hash32) -> Bool {
        guard expanded.count > 0 else { return false }
        let id = salt.id(of: hash)
        return expanded.contains(id) && index.young[id] == nil
    }

    /// Handles a peer's message.
    ///
    /// - Parameter due: when to expand the message's IDs.
    /// - Parameter isKnown: whether the node has no need to fetch a transaction.
    mutating func received(_ message: TxIDsMessage, from peer: Peer, due: Instant, isKnown: (Hash32) -> Bool) -> Outcome
    {
        // The link is removed while it changes, so that its queues aren't copied.
        guard var link = links.removeValue(forKey: peer.connection) else { return .held([]) }
        defer { links[peer.connection] = link }
        switch message {
        case .salt(let salt):
            guard link.salt == nil else { return .violation }
            link.salt = salt
            return .held([])
        case .expand(let ack, let positions):
            return link.acknowledged(ack, expanding: positions).map(Outcome.expand) ?? .violation
        case .newIDs(let first, let ack, let ids):
            guard first >= link.receivedEnd, link.unresolved.count + ids.count <= TxIDsMessage.window,
                link.acknowledged(ack) != nil
            else { return .violation }
            return .held(resolve(ids, from: first, on: &link, due: due, isKnown: isKnown))
        }
    }

    /// Requests the expansion of the IDs whose transactions haven't arrived in time.
    mutating func deadlineReached(slack: Duration, now: Instant) {
        guard let deadline, deadline <= now else { return }
        let horizon: Instant = now + slack
        while let connection = due.popDue(horizon) {
            guard var link = links.removeValue(forKey: connection) else { continue }
            var positions: [UInt64] = []
            while let entry = link.unresolved.first, entry.due <= horizon {
                link.unresolved.removeFirst()
                guard withdraw(entry.id, of: connection) else { continue }
                positions.append(entry.position)
                expanded.insert(entry.id, now: now)
            }
            respond(on: &link, expanding: positions)
            links[connection] = link
        }
    }

    /// Returns the known transactions among `ids`, and queues the other IDs.
    private mutating func resolve(
        _ ids: [UInt64], from first: UInt64, on link: inout ShortIDLink, due: Instant, isKnown: (Hash32) -> Bool
    ) -> [Hash32] {
        var held: [Hash32] = []
        let connection: ConnectionID = link.peer.connection
        for (offset, id) in ids.enumerated() {
            if let hash = index.young[id] ?? index.old[id], isKnown(hash) {
                held.append(hash)
            } else if announcers[id]?.contains(connection) != true {
                announcers[id, default: []].append(connection)
                link.unresolved.append(.init(id: id, position: first + UInt64(offset), due: due))
            }
        }
        link.receivedEnd = first + UInt64(ids.count)
        respond(on: &link, expanding: [])
        return held
    }

    /// Sends Expand if there is something to request or to acknowledge, and schedules the link's next expansion.
    private mutating func respond(on link: inout ShortIDLink, expanding positions: [UInt64]) {
        while let entry = link.unresolved.first, announcers[entry.id] == nil { link.unresolved.removeFirst() }
        if !positions.isEmpty || link.isAckDue {
            outbox.append((.expand(ack: link.takeAck(), positions: positions), link.peer))
        }
        due.set(link.peer.connection, to: link.unresolved.first?.due)
    }

    /// Removes a peer from the announcers of an ID. Returns false if the transaction has arrived since.
    @discardableResult
    private mutating func withdraw(_ id: UInt64, of connection: ConnectionID) -> Bool {
        guard let position = announcers[id]?.firstIndex(of: connection) else { return false }
        announcers[id]?.remove(at: position)
        if announcers[id]?.isEmpty == true { announcers[id] = nil }
        return true
    }
}
