import Primitives
import SansIO

/// What a connection is doing, as far as that decides which one gives way.
struct ConnectionUse: Hashable {
    enum Activity {
        /// The server waits for a request.
        case waiting
        /// The node computes a response.
        case answering
        /// The client hasn't received the whole response yet.
        case writing
        /// Both sides speak when they want.
        case conversing
    }

    var activity = Activity.waiting
    var since: Instant
    /// The memory for requests without a response and for what isn't sent yet.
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

/// The open connections of the server, and the choice of the one to close when there are too many.
///
/// There are two limits: the number of connections, and the bytes that they hold. Beyond the first, one connection of
/// the address with the most connections is closed, so that no client can use up the others' share: the one whose
/// client the server has been waiting for longest. Beyond the second, the one that holds the most bytes is closed. A
/// connection whose request is being answered stays open.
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

    /// Notes what a connection is doing.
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

    /// Removes the connection to close. Connections that wait for a request come before those that are written to or stay
    /// open, and the new connection comes last of its address.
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

    /// Removes the connection that holds the most bytes among those that wait for their client.
    private mutating func yieldBytes() -> ID? {
        let waiting = entries.lazy.filter { $0.value.use.activity != .answering && $0.value.use.heldBytes > 0 }
        let id = waiting.max { ($0.value.use.heldBytes, $1.key) < ($1.value.use.heldBytes, $0.key) }?.key
        if let id { leave(id) }
        return id
    }

    /// The addresses that count as one client: for IPv6 a /64 network, which is what one subscriber gets.
    static func group(_ address: IPAddress) -> IPAddress {
        if case .v6(let high, _) = address { .v6(high, 0) } else { address }
    }
}
