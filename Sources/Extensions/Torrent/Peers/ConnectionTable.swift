import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The TCP connections of all torrents, their number per address, and the bans.
struct ConnectionTable: Sendable {
    struct Connection: Sendable {
        let remote: Endpoint
        /// Nil for an accepted connection until its handshake.
        var torrent: TorrentKey?
        var hasHandshake: Bool = false
        var reader: PeerWireReader = PeerWireReader()
        var unsentBytes: Int = 0
        var isClogged: Bool = false
        var lastSent: Instant
        var lastReceived: Instant
    }

    private var connections: [StreamID: Connection] = [:]
    private var counts: [IPAddress: Int] = [:]
    /// Bans expire, because a failing disk also sends corrupt data.
    private var bans: RecentSet<Endpoint> = RecentSet(capacity: 10_000, lifetime: .seconds(3600))
    private(set) var pendingDials: Int = 0
    var handshakeDeadlines: DeadlineHeap<StreamID> = DeadlineHeap()

    var count: Int { connections.count }

    /// Use `insert` and `remove` to add and remove connections.
    subscript(stream: StreamID) -> Connection? {
        get { connections[stream] }
        _modify { yield &connections[stream] }
    }

    /// The address that limits and bans apply to: one customer has a whole IPv6 subnet.
    static func owner(of ip: IPAddress) -> IPAddress { ip.isV4 || ip.isLAN ? ip : Subnet(ip).first }

    /// Returns the number of connections with an address; 0 for local addresses, where many nodes per host are normal.
    func count(at ip: IPAddress) -> Int { counts[Self.owner(of: ip)] ?? 0 }

    mutating func insert(_ stream: StreamID, remote: Endpoint, torrent: TorrentKey?, now: Instant) {
        connections[stream] = Connection(remote: remote, torrent: torrent, lastSent: now, lastReceived: now)
        if !remote.ip.isLAN { counts[Self.owner(of: remote.ip), default: 0] += 1 }
        if !stream.isAccepted { pendingDials += 1 }
        handshakeDeadlines.set(stream, to: now + .seconds(stream.isAccepted ? 10 : 20))
    }

    mutating func completeHandshake(_ stream: StreamID, torrent: TorrentKey) {
        connections[stream]?.torrent = torrent
        connections[stream]?.hasHandshake = true
        if !stream.isAccepted { pendingDials -= 1 }
        handshakeDeadlines.set(stream, to: nil)
    }

    mutating func remove(_ stream: StreamID) -> Connection? {
        guard let connection = connections.removeValue(forKey: stream) else { return nil }
        let remaining: Int = count(at: connection.remote.ip) - 1
        counts[Self.owner(of: connection.remote.ip)] = remaining > 0 ? remaining : nil
        if !stream.isAccepted, !connection.hasHandshake { pendingDials -= 1 }
        handshakeDeadlines.set(stream, to: nil)
        return connection
    }

    func streams(of torrent: TorrentKey) -> [StreamID] {
        connections.filter { $0.value.torrent == torrent }.keys.sorted()
    }

    /// Returns false if the peer was banned already.
    mutating func ban(_ peer: Endpoint, now: Instant) -> Bool { bans.insert(Self.banKey(peer), now: now) }

    func isBanned(_ peer: Endpoint) -> Bool { bans.contains(Self.banKey(peer)) }

    mutating func expireBans(now: Instant) { bans.expire(now) }

    private static func banKey(_ peer: Endpoint) -> Endpoint {
        peer.ip.isLAN ? peer : Endpoint(ip: owner(of: peer.ip), port: 0)
    }
}
