import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The pending pings, at most one to each peer.
struct PendingPings: Sendable {
    struct Ping: Sendable {
        let contact: NodeContact
        /// The hash of the ping, which the pong must contain.
        let hash: Hash32
        let sentAt: Instant
        /// Whether it was sent only because the peer had pinged.
        var isReturn: Bool
        /// The peer's own ping, whose pong is deferred until the peer has proved its endpoint.
        var owed: Owed?
        /// Whether a ping from the peer was answered before its proof (`admitEarlyAnswer`).
        var hasAnswered = false
        /// The number of pongs with this ping's hash that have bypassed the rate limits.
        var opened = 0
    }

    /// The data from a received ping that its pong needs.
    struct Owed: Sendable {
        let hash: Hash32
        let to: EndpointV4
    }

    /// The maximum number of pongs admitted per ping: the pinged node, and anyone on the path, can send invalid ones
    /// with its hash.
    static let maxOpened = 8

    /// The maximum number of return pings, and also that of other pings.
    private let capacity: Int
    private var returnCount: Int = 0
    private var pings: [PeerAddress: (serial: UInt64, ping: Ping)] = [:]
    private var peers: [UInt64: PeerAddress] = [:]
    private var hashes: [Hash32: PeerAddress] = [:]
    private var deadlines = DeadlineHeap<UInt64>()
    private var nextSerial: UInt64 = 0
    /// The last ping to each peer that timed out. On a slow link its pong is still on the way.
    private var overdue: BoundedMap<PeerAddress, Ping> = BoundedMap(capacity: 128)
    var times: ResponseTimes = ResponseTimes()

    init(capacity: Int) { self.capacity = capacity }

    var count: Int { pings.count }
    /// The number of pings, other than return pings.
    var ownCount: Int { count - returnCount }

    func hasCapacity(isReturn: Bool) -> Bool { (isReturn ? returnCount : ownCount) < capacity }

    subscript(_ peer: PeerAddress) -> Ping? { pings[peer]?.ping }

    /// Whether a pong answers a pending ping to this address, and is within its limit; counts the pong.
    mutating func admitPong(to hash: Hash32, from ip: IPAddress) -> Bool {
        guard let peer = hashes[hash], peer.ip == ip, let ping = pings[peer]?.ping, ping.opened < Self.maxOpened else {
            return false
        }
        pings[peer]?.ping.opened += 1
        return true
    }

    /// Turns a pending return ping into a regular one, because this node now has its own reason to ping the peer.
    mutating func join(_ peer: PeerAddress) {
        guard pings[peer]?.ping.isReturn == true else { return }
        pings[peer]?.ping.isReturn = false
        returnCount -= 1
    }

    /// Stores the peer's ping, to answer it after the peer's pong. It replaces an earlier stored ping.
    mutating func owe(_ peer: PeerAddress, _ owed: Owed) { pings[peer]?.ping.owed = owed }

    mutating func insert(_ ping: Ping, deadline: Instant) {
        let peer = PeerAddress(ping.contact)
        if let serial = pings[peer]?.serial { forget(serial) }
        pings[peer] = (nextSerial, ping)
        if ping.isReturn { returnCount += 1 }
        peers[nextSerial] = peer
        hashes[ping.hash] = peer
        deadlines.set(nextSerial, to: deadline)
        nextSerial &+= 1
    }

    /// Removes and returns the ping that a pong answers; nil if there is none with this hash.
    mutating func take(_ peer: PeerAddress, hash: Hash32, now: Instant) -> Ping? {
        if let (serial, ping) = pings[peer], ping.hash == hash {
            forget(serial)
            return measured(ping, now: now)
        }
        guard let ping = overdue[peer], ping.hash == hash else { return nil }
        overdue[peer] = nil
        return now - ping.sentAt <= times.window ? measured(ping, now: now) : nil
    }

    /// Measures a ping's round trip. Return pings are skipped, because an attacker could use them to supply all
    /// samples.
    @discardableResult
    private mutating func measured(_ ping: Ping, now: Instant) -> Ping {
        if !ping.isReturn { times.add(now - ping.sentAt, of: ping.contact.ip) }
        return ping
    }

    /// Removes and returns a ping that was not answered in time; nil if there is none.
    mutating func popExpired(_ now: Instant) -> Ping? {
        guard let serial = deadlines.popDue(now), let peer = peers[serial], let ping = pings[peer]?.ping else {
            return nil
        }
        forget(serial)
        overdue[peer] = ping
        return ping
    }

    /// Returns whether to answer a peer's ping before its endpoint proof. That is allowed if this node pinged first,
    /// because the peer may itself be waiting for a proof. Only the first such ping is answered, and the peer then has
    /// another `timeout` for its pong.
    mutating func admitEarlyAnswer(to peer: PeerAddress, timeout: Duration, now: Instant) -> Bool {
        // The peer's ping may also be a late reaction to a ping of ours that has timed out.
        if let ping = overdue[peer] { measured(ping, now: now) }
        guard let (serial, ping) = pings[peer], !ping.isReturn, !ping.hasAnswered else { return false }
        pings[peer]?.ping.hasAnswered = true
        deadlines.set(serial, to: now + timeout)
        return true
    }

    var deadline: Instant? { deadlines.next }

    private mutating func forget(_ serial: UInt64) {
        if let peer = peers.removeValue(forKey: serial), let ping = pings.removeValue(forKey: peer)?.ping {
            hashes[ping.hash] = nil
            if ping.isReturn { returnCount -= 1 }
        }
        deadlines.set(serial, to: nil)
        // Dictionaries don't release their storage after a burst.
        if pings.isEmpty, pings.capacity > 8 { (pings, peers, hashes, deadlines) = ([:], [:], [:], DeadlineHeap()) }
    }
}
