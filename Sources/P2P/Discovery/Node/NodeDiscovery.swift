package import StarlingEthCrypto
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// The node discovery state machine: the table, the lookups and the node's own record, shared by discv4 and discv5.
///
/// It performs no I/O. Its *owner* passes datagrams to `receive`, calls `deadlineReached` at `deadline`, and calls
/// `takeEffects` after each call. The first lookup starts at the first deadline, which is the time given to `init`.
///
/// `DiscoveryV4` and `DiscoveryV5` hold the state that is specific to one protocol. They are called with the local node
/// and the time, and produce `DiscoveryOutcome`s, which are handled in order after each call (`handleOutcomes`).
package struct NodeDiscovery: Sendable {
    static let maxRecordFetches = 16

    /// This node: its record, endpoint and clock.
    var local: LocalNode
    /// The table of known nodes.
    package internal(set) var table: KademliaTable
    var lookups: Lookups
    var verifications = VerificationQueue()
    /// Table entries that have also responded at a second endpoint. An entry moves there only when its old endpoint
    /// stops responding. So an attacker who proxies our pings to a node, and its pongs to us, can't replace its
    /// endpoint.
    var rivals = BoundedMap<NodeID, Rival>(capacity: 256)
    var recordFetches = RecordFetchQueue()
    /// What was last announced of each node (`DiscoveryEffect.found`).
    var announced = BoundedMap<NodeID, Announcement>(capacity: 8192)
    private var limiter: IngressLimiter
    /// Rate-limits packets to relayed addresses that haven't responded yet.
    var contacts = ContactLimiter()
    var random: NodeRandom
    var outbox = Outbox<DiscoveryEffect>()
    /// Counters since the start, for statistics.
    package internal(set) var counters = DiscoveryCounters()
    /// The time at which to call `deadlineReached` next.
    package private(set) var deadline: Instant?
    var sides: DiscoverySides
    /// Whether relayed nodes that don't fit in the table are verified too, because the owner wants to dial them.
    package var verifiesAll = true
    /// If set, new nodes are verified and reported only as the owner needs them; otherwise at once.
    package var sample: CandidateSample?
    /// Decides from a relayed discv5 record whether the owner wants the node. It applies only together with `sample`.
    package var isWanted: (@Sendable (NodeRecord) -> Bool)?
    package var members: MemberFilter = .init()
    var recordSearch: RecordSearch

    /// A node without known peers.
    ///
    /// - Parameters:
    ///   - versions: the versions of the protocol to speak.
    ///   - ip: the address to advertise; nil to learn it from peers.
    ///   - ip6: the IPv6 address to advertise besides an IPv4 address.
    ///   - learned: the families whose address is learned from peers. The given address is advertised until then. The
    ///     default is both families if `ip` is nil, and otherwise none.
    ///   - tcpPort: 0 for a node that doesn't listen.
    ///   - entries: further pairs of the record, as key and raw RLP item, such as `eth` with its fork id.
    ///   - bootnodes: the nodes to start from. While the table is sparse, unresponsive ones are pinged periodically.
    ///   - excluded: nodes that never enter the table, and so are never relayed to others.
    ///   - sealV4: signs and verifies discv4 packets. Only simulations replace the standard signature.
    /// - Throws: as `NodeRecordDraft.signed`, if the entries are invalid or too large.
    package init(
        key: PrivateKey, versions: DiscoveryVersions = .v4, ip: IPAddress?, ip6: IPAddress? = nil,
        learning learned: AddressFamilies? = nil, udpPort: UInt16, tcpPort: UInt16,
        entries: [(key: String, value: [UInt8])] = [], bootnodes: [NodeContact],
        excluded: Set<NodeID> = [], timeoutScale: Int = 1, sealV4: any PacketSealV4 = SignatureSealV4(),
        random: NodeRandom, now: Instant
    ) throws(NodeRecordError) {
        let endpoint = LocalEndpoint(
            addresses: [ip, ip6].compactMap(\.self), learning: learned ?? (ip == nil ? .all : []), udpPort: udpPort,
            tcpPort: tcpPort)
        local = try LocalNode(key: key, endpoint: endpoint, entries: entries, now: now)
        table = KademliaTable(localID: local.id)
        table.excluded = excluded
        lookups = Lookups(bootnodes: bootnodes, localID: local.id, now: now)
        limiter = IngressLimiter(now: now)
        recordSearch = RecordSearch(now: now)
        var random = random
        sides = DiscoverySides(versions, key: key, sealV4: sealV4, random: &random)
        sides.scaleTimeouts(by: timeoutScale)
        (self.random, deadline) = (random, now)
    }

    /// This node's id.
    package var id: NodeID { table.localID }

    /// This node's current record.
    package var localRecord: NodeRecord { local.record }

    /// The difference between this node's time and Unix time, by which packets expire.
    package var wall: WallClock {
        get { local.wall }
        set { local.wall = newValue }
    }

    /// The families of addresses that this machine can reach; nodes at other addresses are ignored.
    package var reachable: AddressFamilies {
        get { local.reachable }
        set { local.reachable = newValue }
    }

    /// The versions of the protocol that this node speaks.
    package var versions: DiscoveryVersions { sides.versions }

    /// The live nodes of the table, worth storing for the next start.
    ///
    /// - Complexity: O(entries).
    package var liveContacts: [NodeContact] { table.entries.filter(\.isLive).map(\.contact) }

    /// All effects since the last call, in order.
    package mutating func takeEffects() -> [DiscoveryEffect] { outbox.drain() }

    /// Removes and returns the expirations (Unix time in seconds) and sender addresses of up to 16 packets received
    /// since the last call, including expired ones. In discv4 they are the only evidence of a wrong clock.
    package mutating func takeExpirations() -> [(expiration: UInt64, ip: IPAddress)] { sides.v4.takeExpirations() }

    /// Adds contacts to start from besides the bootnodes, for instance those stored by the previous run. Only the
    /// latest 256 are kept.
    package mutating func seed(_ contacts: [NodeContact]) {
        lookups.seed(contacts, localID: id)
        updateDeadline()
    }

    /// Skips bootstrapping: adds the contacts as live entries, and schedules the next lookup in about 30 s. It is for
    /// simulated networks that are too large to form from bootnodes.
    package mutating func settle(with contacts: [NodeContact], now: Instant) {
        for contact in contacts {
            table.add(contact, from: .firstHand, isLive: true, by: versions, now: now, random: &random)
        }
        lookups.settle(now: now, random: &random)
        updateDeadline()
    }

    /// Requests more nodes: the next lookup starts immediately, but at least a second after the end of the last one.
    package mutating func requestNodes(now: Instant) {
        lookups.schedule.demanded(now: now)
        updateDeadline()
    }

    /// Sets a pair of the local record to a raw RLP item, for instance `eth` after a fork; nil removes it. Peers notice
    /// the change by the sequence number in the next ping or pong.
    ///
    /// - Throws: as `NodeRecordDraft.signed`; the record is then unchanged.
    package mutating func setEntry(_ key: String, rlp: [UInt8]?) throws(NodeRecordError) {
        try local.setEntry(key, rlp: rlp)
    }

    /// Handles a datagram. Returns false if it isn't a packet of discovery, so that another protocol on the same socket
    /// can handle it.
    ///
    /// - Complexity: a key recovery and usually one signature (about 60 us).
    @discardableResult
    package mutating func receive(_ datagram: ArraySlice<UInt8>, from source: Endpoint, now: Instant) -> Bool {
        counters.datagramsReceived += 1
        counters.bytesReceived += UInt64(datagram.count)
        let receipt = sides.receive(datagram, from: source, as: local, limiter: &limiter, now: now)
        handleOutcomes(now)
        switch receipt {
        case .handled: startDueWork(now)
        case .dropped: break
        case .foreign:
            counters.malformed += 1
            return false
        }
        return true
    }

    /// Handles everything that is due at `now`. Calling it early is harmless.
    package mutating func deadlineReached(now: Instant) {
        sides.deadlineReached(as: local, now: now)
        handleOutcomes(now)
        while let contact = table.popCheck(now: now, random: &random) { check(contact, now: now) }
        startDueWork(now)
    }

    /// Starts pending work within the limits; called after each event that may have freed capacity.
    mutating func startDueWork(_ now: Instant) {
        beginLookup(now)
        advanceLookup(now)
        for contact in lookups.takeEntryPointsToPing(table, now: now, random: &random) {
            for version in versions.all { verifications.addEntryPoint(contact, by: version) }
        }
        drawCandidates(now)
        beginVerifications(now)
        beginRecordFetches(now)
        updateDeadline()
    }

    mutating func updateDeadline() {
        let retry = sides.canVerify ? verifications.deadline(demand: demand) : nil
        deadline = .earliest(
            .earliest(lookups.deadline, lookups.entryDeadline(liveCount: table.liveCount), sides.deadline),
            .earliest(table.deadline, sample?.deadline, recordSearch.deadline(demand: demand)), retry)
    }
}
