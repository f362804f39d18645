import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The nodes to verify by a ping.
///
/// A datagram can be lost, so a silent node is due again after 2, 8, 32 and 128 seconds.
struct VerificationQueue: Sendable {
    /// The minimum time before a relayed node is queued again with the same endpoint.
    static let pause = Duration.seconds(600)
    private static let maxRetries: Int = 4
    /// The maximum number of nodes that wait for a retry. It also limits the rate of retries in a network with many dead nodes.
    private static let retryCapacity: Int = 64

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

    private struct Retry: Sendable {
        let candidate: Candidate
        let failures: Int
        let due: Instant
    }

    /// Ordered by due time.
    private var retries: [Retry] = []
    private var candidates = BoundedQueue<Candidate>(maxCount: 256)
    /// The nodes added recently. The key includes the endpoint, so that a false endpoint doesn't prevent the
    /// verification of the true one.
    private var recent = BoundedMap<Sighting, (addedAt: Instant, failures: Int)>(capacity: 4096)

    /// Adds a node, unless it was added recently or the queue is full.
    mutating func add(_ contact: NodeContact, by version: DiscoveryVersion, now: Instant) {
        let candidate = Candidate(contact: contact, version: version, isEntryPoint: false)
        guard recent[Sighting(candidate)].map({ now - $0.addedAt > Self.pause }) ?? true, candidates.append(candidate)
        else { return }
        recent[Sighting(candidate)] = (now, 0)
    }

    /// Schedules a retry for a node that was added recently and hasn't responded. If too many nodes wait, the one with the
    /// most failures is dropped.
    mutating func pingFailed(_ contact: NodeContact, by version: DiscoveryVersion, now: Instant) {
        let candidate = Candidate(contact: contact, version: version, isEntryPoint: false)
        guard let (addedAt, failures) = recent[Sighting(candidate)], failures < Self.maxRetries else { return }
        recent[Sighting(candidate)] = (addedAt, failures + 1)
        let retry = Retry(candidate: candidate, failures: failures, due: now + .seconds(2 << (2 * failures)))
        retries.insert(retry, at: retries.firstIndex { $0.due > retry.due } ?? retries.count)
        if retries.count > Self.retryCapacity,
            let index = retries.indices.max(by: { retries[$0].failures < retries[$1].failures })
        {
            retries.remove(at: index)
        }
    }

    /// When the next retry is due. Retries wait until the owner needs dial candidates.
    func deadline(demand: Int) -> Instant? { demand > 0 ? retries.first?.due : nil }

    /// Removes and returns a node whose retry is due.
    mutating func popRetry(demand: Int, now: Instant) -> Candidate? {
        deadline(demand: demand) ?? .distantFuture <= now ? retries.removeFirst().candidate : nil
    }

    /// Forgets a node that couldn't be pinged, so that it is queued as soon as it is relayed again.
    mutating func forget(_ candidate: Candidate) { recent[Sighting(candidate)] = nil }

    /// Adds a replacement that was just promoted to an entry, in each of `versions` that it speaks.
    mutating func addPromoted(
        _ contact: NodeContact, _ table: KademliaTable, _ versions: DiscoveryVersions, now: Instant
    ) {
        for version in table.versions(of: contact.id).intersection(versions).all { add(contact, by: version, now: now) }
    }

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
