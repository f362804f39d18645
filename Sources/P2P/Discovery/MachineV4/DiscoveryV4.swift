import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

/// The discv4 side of `NodeDiscovery`: packets, endpoint proofs and queries (discv4.md, EIP-868).
///
/// It knows neither the table nor the lookups. Each call takes the local node and the time, and queues its results for
/// `takeOutcomes`, in order.
///
/// It differs from go-ethereum in order to be fast in small networks, without breaking the protocol for any peer: a
/// query is sent as soon as the peer has pinged, instead of always after 500 ms, and repeated after 200 ms; a
/// `Neighbors` packet that isn't full ends a query after 50 ms.
struct DiscoveryV4: Sendable {
    /// The seconds for which a sent packet is valid.
    static let expiration: UInt64 = 20
    /// The maximum number of pending return pings, and also that of other pings; further ones aren't sent. It covers the
    /// pings from strangers that the rate limit admits within `replyTimeout`.
    static let maxPings = 1024
    static let maxExpirations = 16

    private let key: PrivateKey
    let packetSeal: any PacketSealV4
    var bonds = BondTable()
    var pings = PendingPings(capacity: maxPings)
    /// The pending queries. Their number is limited by the caller: those of one lookup, and some for records.
    var queries: [QueryV4] = []
    /// The expirations of received packets, and the addresses of their senders.
    var expirations: [(expiration: UInt64, ip: IPAddress)] = []
    var outcomes = Outbox<DiscoveryOutcome>()

    init(key: PrivateKey, seal: any PacketSealV4) {
        self.key = key
        packetSeal = seal
    }

    /// The time at which to call `deadlineReached` next; nil if nothing is pending.
    var deadline: Instant? {
        var earliest = pings.deadline
        for index in queries.indices { earliest = .earliest(earliest, queries[index].deadline) }
        return earliest
    }

    /// 500 ms, or more on a slow link.
    var replyTimeout: Duration { pings.times.timeout(.milliseconds(500)) }
    /// The time without a response after which a request is sent again, once, within `replyTimeout`.
    var retryDelay: Duration { replyTimeout * 2 / 5 }
    /// How long to wait for more packets of a response after one that may be the last.
    var lastPacketGrace: Duration { replyTimeout / 10 }

    var pendingRecordQueryCount: Int { queries.count { !$0.isForNodes } }

    /// All outcomes since the last call, in order.
    mutating func takeOutcomes() -> [DiscoveryOutcome] { outcomes.drain() }

    mutating func takeExpirations() -> [(expiration: UInt64, ip: IPAddress)] {
        defer { expirations = [] }
        return expirations
    }

    /// Handles pings and queries that are due.
    mutating func deadlineReached(as local: LocalNode, now: Instant) {
        while let ping = pings.popExpired(now) { pingFailed(ping) }
        while let index = queries.firstIndex(where: { $0.deadline <= now }) { queryDue(index, as: local, now: now) }
    }

    /// Signs and sends a packet; returns its hash, which the response contains.
    @discardableResult
    mutating func send(_ packet: PacketV4, to endpoint: Endpoint) -> Hash32 {
        let (datagram, hash) = seal(packet)
        outcomes.append(.send(datagram, to: endpoint))
        return hash
    }

    func seal(_ packet: PacketV4) -> (datagram: [UInt8], hash: Hash32) {
        EnvelopeV4.seal(packet, by: key, with: packetSeal)
    }

    /// The expiration of a packet that is sent now, as Unix time in seconds.
    func expiration(_ local: LocalNode, _ now: Instant) -> UInt64 {
        local.wall.unixTime(at: now).unixSeconds + Self.expiration
    }
}
