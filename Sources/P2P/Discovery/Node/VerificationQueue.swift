import NodeRecord
import Primitives
import SansIO

/// The nodes to verify by a ping.
struct VerificationQueue: Sendable {
    /// Within this time after a ping, a node isn't pinged again because it is relayed again with the same endpoint.
    static let pause = Duration.seconds(600)

    struct Candidate: Sendable {
        let contact: NodeContact
        let version: DiscoveryVersion
        /// Whether the operator has named it, or an earlier run has stored it.
        let isEntryPoint: Bool
    }

    private struct Sighting: Hashable, Sendable {
        let id: NodeID
        let endpoint: Endpoint
        let version: DiscoveryVersion

        init(_ candidate: Candidate) {
            (id, endpoint, version) = (candidate.contact.id, candidate.contact.udpEndpoint, candidate.version)
        }
    }

    private var candidates = BoundedQueue<Candidate>(maxCount: 256)
    /// The nodes added recently. By node and endpoint, so that a false endpoint of a node doesn't prevent the
    /// verification of its true one.
    private var recent = BoundedMap<Sighting, Instant>(capacity: 4096)

    /// Adds a node, unless it was added recently or the queue is full.
    mutating func add(_ contact: NodeContact, by version: DiscoveryVersion, now: Instant) {
        let candidate = Candidate(contact: contact, version: version, isEntryPoint: false)
        guard recent[Sighting(candidate)].map({ now - $0 > Self.pause }) ?? true, candidates.append(candidate) else {
            return
        }
        recent[Sighting(candidate)] = now
    }

    /// The node couldn't be pinged now: it is added again as soon as it is relayed again.
    mutating func forget(_ candidate: Candidate) { recent[Sighting(candidate)] = nil }

    /// Adds a node to start from, even if that was done recently.
    mutating func addEntryPoint(_ contact: NodeContact, by version: DiscoveryVersion) {
        _ = candidates.append(Candidate(contact: contact, version: version, isEntryPoint: true))
    }

    /// Adds a silent node at its address of the other family. For an entry point, that is repeated with each of its pings.
    mutating func addOtherFamily(
        of contact: NodeContact, _ reachable: AddressFamilies, _ lookups: Lookups, by version: DiscoveryVersion,
        now: Instant
    ) {
        guard let other = contact.inOtherFamily(reachable, port: \.udpPort) else { return }
        if lookups.isEntryPoint(contact.udpEndpoint), !lookups.isEntryPoint(other.udpEndpoint) {
            addEntryPoint(other, by: version)
        } else {
            add(other, by: version, now: now)
        }
    }

    mutating func popFirst() -> Candidate? { candidates.popFirst() }
}
