import StarlingPrimitives
import StarlingSansIO

/// A connection's activity and memory use, which decide whether `ConnectionCrowd` evicts it.
struct ConnectionUse: Hashable {
    enum Activity {
        /// The server waits for a request.
        case waiting
        /// The node computes a response.
        case answering
        /// The client hasn't received the whole response yet.
        case writing
        /// A persistent connection (WebSocket or Unix socket), on which either side may send at any time.
        case conversing
    }

    var activity = Activity.waiting
    var since: Instant
    /// The memory of unanswered requests and unsent output, in bytes.
    var heldBytes = 0
}

extension RequestProgress {
    var use: ConnectionUse {
        let activity: ConnectionUse.Activity =
            switch phase {
            case .answering: .answering
            case .writing: .writing
            case .idle, .head, .body, .closing: .waiting
            }
        return ConnectionUse(activity: activity, since: since, heldBytes: heldBytes)
    }
}

/// The server's open connections, and the policy for evicting one when a limit is exceeded.
///
/// If there are too many connections, it picks the address with the most, so that no client can use up the others'
/// share. Of that address's connections, it evicts the one on which the server has waited longest. If the connections
/// hold too many bytes, it evicts the one that holds the most. It never evicts a connection while an HTTP response is
/// being computed for it.
struct ConnectionCrowd {
    typealias ID = UInt64

    private struct Entry {
        let group: IPAddress
        var use: ConnectionUse
    }

    let maxConnections: Int
    let maxHeldBytes: Int
    private var entries: [ID: Entry] = [:]
    private var counts: [IPAddress: Int] = [:]
    private(set) var heldBytes = 0

    init(maxConnections: Int, maxHeldBytes: Int) {
        self.maxConnections = maxConnections
        self.maxHeldBytes = maxHeldBytes
    }

    var count: Int { entries.count }

    /// Adds a new connection.
    ///
    /// - Returns: the connection to close, if any; the new one itself if all others are being answered.
    mutating func enter(_ id: ID, from address: IPAddress, now: Instant) -> ID? {
        let group = Self.group(address)
        entries[id] = Entry(group: group, use: ConnectionUse(since: now))
        counts[group, default: 0] += 1
        return entries.count > maxConnections ? yield(newcomer: id) : nil
    }

    /// Records a connection's activity and memory use.
    ///
    /// - Returns: the connection to close, if any.
    mutating func update(_ id: ID, _ use: ConnectionUse) -> ID? {
        guard let former = entries[id]?.use else { return nil }
        heldBytes += use.heldBytes - former.heldBytes
        let hasGrown = use.heldBytes > former.heldBytes
        entries[id]?.use = use
        return hasGrown && heldBytes > maxHeldBytes ? yieldBytes() : nil
    }

    mutating func leave(_ id: ID) {
        guard let entry = entries.removeValue(forKey: id) else { return }
        heldBytes -= entry.use.heldBytes
        counts[entry.group, default: 0] -= 1
        if counts[entry.group] == 0 { counts[entry.group] = nil }
    }

    /// Evicts a connection because there are too many. Within an address, those that wait for a request are evicted
    /// first, then persistent ones and those that are sending a response, and the new connection last.
    private mutating func yield(newcomer: ID) -> ID {
        func rank(_ id: ID, _ entry: Entry) -> (Int, Int, Instant, ID) {
            let kind = id == newcomer ? 2 : entry.use.activity == .waiting ? 0 : 1
            return (-(counts[entry.group] ?? 0), kind, entry.use.since, id)
        }
        let waiting = entries.lazy.filter { $0.value.use.activity != .answering }
        let id = waiting.min { rank($0.key, $0.value) < rank($1.key, $1.value) }?.key ?? newcomer
        leave(id)
        return id
    }

    /// Evicts the connection that holds the most bytes, unless its response is being computed.
    private mutating func yieldBytes() -> ID? {
        let waiting = entries.lazy.filter { $0.value.use.activity != .answering && $0.value.use.heldBytes > 0 }
        let id = waiting.max { ($0.value.use.heldBytes, $1.key) < ($1.value.use.heldBytes, $0.key) }?.key
        if let id { leave(id) }
        return id
    }

    /// Returns the address that identifies a client. For IPv6 it is the /64 prefix, which an ISP assigns to one
    /// customer.
    static func group(_ address: IPAddress) -> IPAddress {
        if case .v6(let high, _) = address { .v6(high, 0) } else { address }
    }
}
