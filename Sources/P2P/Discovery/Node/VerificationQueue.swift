import NodeRecord
import Primitives
import SansIO

/// The nodes to verify by a ping.
struct VerificationQueue: Sendable {
    /// The minimum time before a relayed node is queued again with the same endpoint.
    static let pause = Duration.seconds(600)

    struct Candidate: Sendable {
        let contact: NodeContact
        let version: DiscoveryVersion
        /// Whether the node is a bootnode or seed (`Lookups.entryPoints`).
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
    /// The nodes added recently. The key includes the endpoint, so that a false endpoint doesn't prevent the
    /// verification of the true one.
    private var recent = BoundedMap<Sighting, Instant>(capacity: 4096)

    /// Adds a node, unless it was added recently or the queue is full.
    mutating func add(_ contact: NodeContact, by version: DiscoveryVersion, now: Instant) {
        let candidate = Candidate(contact: contact, version: version, isEntryPoint: false)
        guard recent[Sighting(candidate)].map({ now - $0 > Self.pause }) ?? true, candidates.append(candidate) else {
            return
        }
        recent[Sighting(candidate)] = now
    }

    /// Forgets a node that couldn't be pinged, so that it is queued as soon as it is relayed again.
    mutating func forget(_ candidate: Candidate) { recent[Sighting(candidate)] = nil }

    /// Adds an entry point, even if it was added recently.
    mutating func addEntryPoint(_ contact: NodeContact, by version: DiscoveryVersion) {
        _ = candidates.append(Candidate(contact: contact, version: version, isEntryPoint: true))
    }

    /// Queues an unresponsive dual-stack node at its address in the other IP family. An entry point is queued after
    /// every failed ping, regardless of `pause`.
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
