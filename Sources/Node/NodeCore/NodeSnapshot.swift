public import DevP2P
public import NodeRecord
public import PeerBook
package import Primitives
package import Reach
public import SansIO

/// The state of a node at one moment, for JSON-RPC, metrics, the status page and programs that monitor a node.
///
/// It is a value and doesn't change with the node. Hosts and drivers add parts of their own types, which are
/// available by names such as `chain` and `sockets`.
public struct NodeSnapshot: Sendable {
    /// The node's own time, which all other `Instant`s here use as well, unless they say otherwise.
    public package(set) var takenAt: Instant
    /// The same moment as Unix time on the system clock.
    public package(set) var unixTime: Instant
    /// The number of peers, the start time and the record.
    public package(set) var status: NodeStatus
    /// The connected peers, in the order of their connections.
    public package(set) var peers: [PeerStatus] = []
    /// One entry for each version of each capability, in the order of registration, `topics` last.
    public package(set) var capabilities: [CapabilityStatus] = []
    /// The capabilities' own metrics.
    public package(set) var metrics: [NamedMetric] = []
    /// The banned nodes and addresses, by the end of the ban.
    public package(set) var bans: [PeerBan] = []
    /// The sources from which the node knows its dial candidates.
    public package(set) var sources: [PeerSource] = []
    /// The uploaded bytes, and what the upload limits have delayed or dropped.
    public package(set) var upload = UploadStatus(limits: [])
    /// The latest decisions about peers, and the number of decisions for each reason.
    public package(set) var journal = PeerJournal()
    /// Whether others can reach the node; nil for one that doesn't find that out.
    package var reach: ReachStatus?

    /// The number of static nodes that have an address, including those added at run time.
    package var staticCount: Int = 0

    private var parts: [ObjectIdentifier: any Sendable] = [:]

    /// Creates the snapshot of a node without peers.
    package init(_ status: NodeStatus, takenAt: Instant, unixTime: Instant) {
        self.status = status
        self.takenAt = takenAt
        self.unixTime = unixTime
    }

    /// The part that a host (`CapabilityHosting.snapshotPart`) or the driver has added; nil if there is none of this
    /// type.
    public package(set) subscript<Part: Sendable>(_ type: Part.Type) -> Part? {
        // Parts are stored by type, so the cast can't fail.
        get { parts[ObjectIdentifier(type)] as? Part }
        set { parts[ObjectIdentifier(type)] = newValue }
    }

    mutating func add(_ part: any Sendable) { parts[ObjectIdentifier(type(of: part))] = part }

    /// The node's identity and the address that it announces.
    public var contact: NodeContact {
        let record = status.record
        // A record with a multicast address isn't a valid contact.
        return NodeContact(record)
            ?? NodeContact(publicKey: record.publicKey, id: record.id, ip: .unspecified, udpPort: 0, tcpPort: 0)
    }

    /// The URL by which others can dial the node.
    public var enode: EnodeURL { contact.enode }

    /// The reasons why nodes that were tried in the last five minutes aren't peers, with the number of nodes, the
    /// most frequent first. Each reason completes a sentence that begins with "were".
    ///
    /// - Complexity: O(n log n) for n entries of the journal, some thousands.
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
    /// The state of the node at this moment.
    ///
    /// It leaves out data that may be large, such as the table of discovery or the transaction pool. The journal is
    /// shared; the node copies it when it adds the next entry.
    ///
    /// - Complexity: O(peers log peers + candidates + scored nodes), and the parts of the hosts: well below a
    ///   millisecond with 50 peers.
    public func snapshot(now: Instant) -> NodeSnapshot {
        var snapshot = NodeSnapshot(status, takenAt: now, unixTime: time.wall.unixTime(at: now))
        snapshot.peers = peerStatuses
        snapshot.capabilities = capabilityStatuses
        snapshot.metrics = hosts.registered.flatMap(\.namedMetrics)
        snapshot.bans = peers.bans(now: now)
        snapshot.sources = peers.sources(of: snapshot.peers.map(\.peer.id))
        snapshot.upload = uploadStatus
        snapshot.journal = journal
        snapshot.staticCount = peers.staticContacts.count
        snapshot.reach = reach?.status
        for host in hosts.registered {
            if let part = host.snapshotPart { snapshot.add(part) }
        }
        return snapshot
    }
}
