import DequeModule
import StarlingDevP2P

/// The relayed messages that wait for the upload limits, in order. If the queue is full, new messages are refused.
struct RelayBacklog: Sendable {
    private struct Entry: Sendable {
        let connection: ConnectionID
        let message: OutboundMessage
        /// Whether it uses its peer's reserve.
        let isReserved: Bool
    }

    static let maxCount = 4096
    /// The maximum share of one peer, so that large messages to one don't displace those to others.
    static let maxBytesPerPeer = 1 << 20

    private static let maxReservedCount: Int = 16

    private var entries = Deque<Entry>()
    private var bytesByPeer: [ConnectionID: Int] = [:]
    /// The sizes of each peer's responses beyond the limits.
    private var reserves: [ConnectionID: [Int]] = [:]
    private(set) var bytes = 0
    private let maxBytes: Int

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    var count: Int { entries.count }
    var isEmpty: Bool { entries.isEmpty }
    /// The size of the first message on the wire.
    var nextBytes: Int? { entries.first?.message.frameBytes }

    /// Each peer has a reserve for responses beyond the limits. Unlike gossip, nobody else can replace them, and the
    /// peer waits for them until a timeout.
    mutating func append(_ message: OutboundMessage, to connection: ConnectionID, hasFlowControl: Bool = false) -> Bool
    {
        let size = message.frameBytes
        let peerBytes = bytesByPeer[connection] ?? 0
        // The first message is always accepted, so that large ones can be sent as well.
        let fitsQueue = count < Self.maxCount && (isEmpty || size <= maxBytes - bytes)
        let fitsShare = peerBytes == 0 || size <= Self.maxBytesPerPeer - peerBytes
        let fits = hasFlowControl || fitsQueue && fitsShare
        guard fits || message.isResponse && reserve(size, for: connection) else { return false }
        entries.append(Entry(connection: connection, message: message, isReserved: !fits))
        bytesByPeer[connection] = peerBytes + size
        bytes += size
        return true
    }

    /// The reserve holds one response of any size, and others up to an eighth of the queue.
    private mutating func reserve(_ size: Int, for connection: ConnectionID) -> Bool {
        let sizes = reserves[connection, default: []] + [size]
        let others = sizes.sorted().dropLast().reduce(0, +)
        guard sizes.count <= Self.maxReservedCount, others <= maxBytes / 8 else { return false }
        reserves[connection] = sizes
        return true
    }

    mutating func popFirst() -> (connection: ConnectionID, message: OutboundMessage)? {
        guard let entry = entries.popFirst() else { return nil }
        subtractSize(of: entry)
        return (entry.connection, entry.message)
    }

    /// Removes all messages to a closed connection.
    mutating func remove(_ connection: ConnectionID) {
        guard let removed = bytesByPeer.removeValue(forKey: connection) else { return }
        entries.removeAll { $0.connection == connection }
        bytes -= removed
        reserves[connection] = nil
    }

    /// Removes the messages of some streams of a capability to a connection.
    ///
    /// - Returns: the number of removed messages.
    mutating func remove(_ streams: [UInt64], of capability: Int, to connection: ConnectionID) -> Int {
        guard bytesByPeer[connection] != nil else { return 0 }
        var kept = Deque<Entry>()
        let before = count
        for entry in entries {
            let message = entry.message
            if entry.connection == connection, message.capability == capability,
                message.stream.map(streams.contains) == true
            {
                subtractSize(of: entry)
            } else {
                kept.append(entry)
            }
        }
        entries = kept
        return before - count
    }

    private mutating func subtractSize(of entry: Entry) {
        let size = entry.message.frameBytes
        bytes -= size
        if entry.isReserved, var sizes = reserves[entry.connection], let index = sizes.firstIndex(of: size) {
            sizes.remove(at: index)
            reserves[entry.connection] = sizes.isEmpty ? nil : sizes
        }
        let rest = (bytesByPeer[entry.connection] ?? 0) - size
        bytesByPeer[entry.connection] = rest > 0 ? rest : nil
    }
}
