package import StarlingAdmission
public import StarlingDevP2P
package import StarlingDiscovery
package import StarlingNAT
public import StarlingNodeRecord
public import StarlingPeerBook
package import StarlingPrimitives
public import StarlingSansIO

/// A point-in-time view of a node's state, for JSON-RPC, metrics, the dashboard and monitoring.
///
/// A snapshot is a value, and doesn't update as the node runs. Hosts and drivers add their own typed parts, which are
/// exposed as properties such as `chain` and `sockets`.
public struct NodeSnapshot: Sendable {
    /// The time of the snapshot on the node's monotonic clock, which every `Instant` here uses unless stated otherwise.
    public package(set) var takenAt: Instant
    /// The time of the snapshot as Unix time, from the system clock.
    public package(set) var unixTime: Instant
    /// The peer count, start time and node record (ENR).
    public package(set) var status: NodeStatus
    /// The connected peers, sorted by connection ID.
    public package(set) var peers: [PeerStatus] = []
    /// One entry for each version of each capability, in the order of registration, the built-in ones last.
    public package(set) var capabilities: [CapabilityStatus] = []
    /// The custom metrics that capabilities report.
    public package(set) var metrics: [NamedMetric] = []
    /// The banned nodes and addresses, sorted by expiry.
    public package(set) var bans: [PeerBan] = []
    /// The operator's bans, which `bans` can't represent.
    package var manualBans: [(target: BanTarget, until: Instant)] = []
    /// The size of the discovery table, and discovery's counters.
    package var discovery: (entries: Int, live: Int, counters: DiscoveryCounters) = (0, 0, DiscoveryCounters())
    /// Statistics for each source of dial candidates.
    public package(set) var sources: [PeerSource] = []
    /// Upload statistics, including the traffic that upload limits delayed or dropped.
    package var upload = UploadStatus(limits: [])
    /// The most recent peer management decisions, and counts by reason.
    package var journal = PeerJournal()
    /// The node's reachability; nil if NAT traversal is disabled.
    package var reach: ReachStatus?
    /// The nodes that the admission policy refused most recently, the oldest first.
    package var refusals: [RefusalLog.Entry] = []

    /// The number of static nodes that have an address, including those added at run time.
    package var staticCount: Int = 0

    /// When this node's invitation or stake voucher expires, in seconds of Unix time; nil if it has neither.
    package var credentialExpiry: UInt64?

    private var parts: [ObjectIdentifier: any Sendable] = [:]

    /// Creates the snapshot of a node without peers.
    package init(_ status: NodeStatus, takenAt: Instant, unixTime: Instant) {
        self.status = status
        self.takenAt = takenAt
        self.unixTime = unixTime
    }

    fileprivate init(withStatisticsOf core: NodeCore, now: Instant) {
        self.init(of: core, now: now)
        capabilities = core.capabilityStatuses
        metrics = core.hosts.all.flatMap(\.namedMetrics)
        sources = PeerInspector(core.peers).sources(of: peers.map(\.peer.id))
        manualBans = core.peers.manualBans.active(now: now)
        discovery = (core.discovery.table.count, core.discovery.table.liveCount, core.discovery.counters)
    }

    fileprivate init(of core: NodeCore, now: Instant) {
        self.init(core.status, takenAt: now, unixTime: core.time.wall.unixTime(at: now))
        peers = core.peerStatuses
        bans = core.peers.bans(now: now)
        upload = core.uploadStatus
        journal = core.journal
        staticCount = core.peers.staticContacts.count
        reach = core.reach?.status
        refusals = core.hosts.gate?.capability.refusals.entries ?? []
        switch core.configuration.admission?.credential {
        case .invitation(let invitation): credentialExpiry = invitation.expiry
        case .voucher(let voucher): credentialExpiry = voucher.expiry
        case .custom, nil: break
        }
        for host in core.hosts.registered {
            if let part = host.snapshotPart { add(part) }
        }
    }

    /// The part that a host (`CapabilityHosting.snapshotPart`) or the driver has added; nil if there is none of this
    /// type.
    public package(set) subscript<Part: Sendable>(_ type: Part.Type) -> Part? {
        // Parts are stored by type, so the cast can't fail.
        get { parts[ObjectIdentifier(type)] as? Part }
        set { parts[ObjectIdentifier(type)] = newValue }
    }

    mutating func add(_ part: any Sendable) { parts[ObjectIdentifier(type(of: part))] = part }

    /// The node's identity and advertised address.
    public var contact: NodeContact {
        let record = status.record
        // A record with a multicast address isn't a valid contact.
        return NodeContact(record)
            ?? NodeContact(publicKey: record.publicKey, id: record.id, ip: .unspecified, udpPort: 0, tcpPort: 0)
    }

    /// The `enode://` URL at which other nodes can dial this one.
    public var enode: EnodeURL { contact.enode }

    /// The reasons that connection attempts in the last five minutes failed, each with its number of nodes, most
    /// frequent first. Each reason completes a sentence that begins with "were".
    ///
    /// - Complexity: O(n log n), where n is the number of journal entries (a few thousand).
    public var obstacles: [(reason: String, count: Int)] { Obstacles(journal, now: takenAt).counts }

    /// The remedy for the first of `obstacles`.
    ///
    /// - Complexity: as `obstacles`.
    package var obstacleRemedy: String? { Obstacles(journal, now: takenAt).remedy }

    /// The addresses of the peers, and of the nodes that were dialed in the last five minutes.
    ///
    /// - Complexity: as `obstacles`.
    package var knownAddresses: [IPAddress] {
        peers.map(\.peer.endpoint.ip)
            + journal.newest(.max).compactMap { entry in
                guard case .dialing(_, let endpoint, _) = entry.event, takenAt - entry.at < Obstacles.window else {
                    return nil
                }
                return endpoint.ip
            }
    }
}

extension NodeCore {
    /// Returns a snapshot of the node's current state.
    ///
    /// The snapshot omits potentially large data, such as the discovery table and the transaction pool. The journal is
    /// shared copy-on-write, so the node copies it when it adds the next entry.
    ///
    /// - Complexity: O(peers log peers + candidates + scored nodes), and the parts of the hosts: well below a
    ///   millisecond with 50 peers.
    public func snapshot(now: Instant) -> NodeSnapshot { NodeSnapshot(withStatisticsOf: self, now: now) }

    /// Returns a snapshot without `capabilities`, `metrics` and `sources`, in less than half the time.
    package func snapshotWithoutStatistics(now: Instant) -> NodeSnapshot { NodeSnapshot(of: self, now: now) }
}
