import StarlingDevP2P

/// The relayed messages that wait for the upload limits. Peers take turns, and each peer's messages keep their order.
///
/// Gossip is refused if the queue is full, because other nodes deliver it too. A message that must arrive is never refused.
struct RelayBacklog: Sendable {
    private static let maxGossipCount: Int = 4_096
    /// The maximum share of one peer for gossip, so that large messages to one don't displace those to others.
    private static let maxGossipBytesPerPeer: Int = 1 << 20
    /// The limit of all that waits for one peer, which only a peer or a capability without flow control reaches.
    private static let maxBytesPerPeer: Int = 24 << 20
    /// The memory that a waiting message takes besides its payload, in bytes.
    private static let entryBytes: Int = 256

    private var queue: FairQueue<ConnectionID, OutboundMessage> = .init()
    private var byPeer: [ConnectionID: (count: Int, bytes: Int)] = [:]
    private var gossipCount: Int = 0
    private var gossipBytes: Int = 0
    private let maxGossipBytes: Int
    /// The peers for which messages wait.
    private(set) var peers: Set<ConnectionID> = []
    private(set) var count: Int = 0
    private(set) var bytes: Int = 0

    init(maxGossipBytes: Int) { self.maxGossipBytes = maxGossipBytes }

    var isEmpty: Bool { queue.isEmpty }
    /// The size of the next message on the wire.
    var nextBytes: Int? { queue.first?.frameBytes }

    /// Whether so much waits for a peer that its connection must be closed.
    func hasOverflowed(_ connection: ConnectionID) -> Bool {
        byPeer[connection].map { $0.bytes + $0.count * Self.entryBytes > Self.maxBytesPerPeer } ?? false
    }

    /// Returns false if the message is refused.
    mutating func append(_ message: OutboundMessage, to connection: ConnectionID) -> Bool {
        let size = message.frameBytes
        // The first message is always accepted, so that large ones can be sent as well.
        let fitsQueue = gossipCount == 0 || gossipCount < Self.maxGossipCount && size <= maxGossipBytes - gossipBytes
        let fitsShare = byPeer[connection].map { size <= Self.maxGossipBytesPerPeer - $0.bytes } ?? true
        guard message.mustArrive || fitsQueue && fitsShare else { return false }
        queue.append(message, to: connection, cost: size)
        record(message, to: connection, change: 1)
        return true
    }

    mutating func popFirst() -> (connection: ConnectionID, message: OutboundMessage)? {
        guard let (connection, message) = queue.popFirst() else { return nil }
        record(message, to: connection, change: -1)
        return (connection, message)
    }

    /// Removes messages to a connection, and returns their number.
    @discardableResult
    mutating func remove(to connection: ConnectionID, where isRemoved: (OutboundMessage) -> Bool) -> Int {
        let removed = queue.remove(from: connection, where: isRemoved)
        for message in removed { record(message, to: connection, change: -1) }
        return removed.count
    }

    private mutating func record(_ message: OutboundMessage, to connection: ConnectionID, change: Int) {
        let size = change * message.frameBytes
        count += change
        bytes += size
        if !message.mustArrive {
            gossipCount += change
            gossipBytes += size
        }
        let own = byPeer[connection] ?? (0, 0)
        let isWaiting = own.count + change > 0
        byPeer[connection] = isWaiting ? (own.count + change, own.bytes + size) : nil
        if isWaiting { peers.insert(connection) } else { peers.remove(connection) }
    }
}
