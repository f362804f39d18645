package import StarlingEthCrypto
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// A discovery client without a table, for tools that ping a node, find a node, or crawl a network.
///
/// The owner passes datagrams to `receive`, calls `deadlineReached` at `deadline`, and calls `takeEffects` after each
/// call. A *visit* pings a node and requests its record. In a crawl it also requests the node's neighbours, which are
/// visited next.
package struct NodeSurvey: Sendable {
    /// A request or report from the survey to its owner.
    package enum Effect: Sendable {
        /// Send a datagram.
        case send([UInt8], to: Endpoint)
        /// The visit of a node has ended.
        case visited(NodeVisit)
        /// `find` has ended without the node.
        case notFound
    }

    /// The maximum number of visits at a time.
    private static let maxVisits = 256
    /// The pause before a node is pinged again. Together with the timeout it exceeds the one second for which a node
    /// resends its WHOAREYOU packet, which belongs to the abandoned ping.
    private static let retryPause = Duration.milliseconds(400)
    /// The maximum number of nodes that wait for a visit, some 50 MB.
    private static let maxWaiting = 65_536
    /// The maximum number of nodes that are visited, some 50 MB: peers can invent any number.
    private static let maxNodes = 1 << 20
    /// The capacity of the cache of verified records, at most 80 MB. In a crawl, about 50 peers relay each node.
    private static let knownRecords = 65_536
    /// The number of queries for nodes that a crawl sends to each node, with targets at distances 256, 253 and 250. For
    /// each distance, a node is in the buckets of about 16 others, however large the network is.
    private static let queriesPerNode = 3

    private struct Progress: Sendable {
        var visit: NodeVisit
        var pingedAt: Instant
        var attempts = 1
        var queries = 0
    }

    private let version: DiscoveryVersion
    private let isCrawling: Bool
    /// The number of pings after which a node counts as silent. It is low in a crawl, which meets many dead nodes.
    private var maxAttempts: Int { isCrawling ? 2 : 10 }
    private var local: LocalNode
    private var sides: DiscoverySides
    private var limiter: IngressLimiter
    private var random: NodeRandom
    private var targets = TargetStock()
    private var outbox = Outbox<Effect>()
    private var waiting = BoundedQueue<NodeContact>(maxCount: maxWaiting)
    private var seen: Set<NodeID> = []
    private var current: [NodeID: Progress] = [:]
    /// When to ping nodes again that haven't answered.
    private var retries = DeadlineHeap<NodeID>()
    private var search: (lookup: Lookup, target: PublicKey)?
    /// Our endpoint as reported in the latest pong.
    private var stated: Endpoint?

    /// A survey in one version of the protocol.
    ///
    /// - Parameter isCrawling: whether the nodes that a visited node relays are visited too.
    package init(
        key: PrivateKey, version: DiscoveryVersion, udpPort: UInt16, reachable: AddressFamilies = .all,
        isCrawling: Bool = false, random: NodeRandom, now: Instant
    ) throws(NodeRecordError) {
        self.version = version
        self.isCrawling = isCrawling
        // The record has no address, so that other nodes don't try to contact the survey.
        let endpoint = LocalEndpoint(addresses: [], learning: [], udpPort: udpPort, tcpPort: 0)
        local = try LocalNode(key: key, endpoint: endpoint, entries: [], now: now)
        local.reachable = reachable
        var random = random
        sides = DiscoverySides(
            DiscoveryVersions(version), key: key, sealV4: SignatureSealV4(), random: &random)
        if isCrawling { sides.v5?.records = BoundedMap(capacity: Self.knownRecords) }
        self.random = random
        limiter = IngressLimiter(now: now)
        seen = [local.id]
    }

    /// The number of nodes that wait for a visit, and of visits that haven't ended.
    package var openCount: Int { waiting.count + current.count }

    /// The time at which to call `deadlineReached` next; nil if nothing is pending.
    package var deadline: Instant? {
        guard let retry = retries.next else { return sides.deadline }
        return min(sides.deadline ?? .distantFuture, retry)
    }

    /// All effects since the last call, in order.
    package mutating func takeEffects() -> [Effect] { outbox.drain() }

    /// Visits a node, unless that has been done.
    package mutating func visit(_ contact: NodeContact, now: Instant) {
        add(contact)
        advance(now)
    }

    /// Looks up a node, starting from the nodes in `start`, and visits it.
    package mutating func find(_ target: PublicKey, from start: [NodeContact], now: Instant) {
        search = (Lookup(target: target.nodeID, localID: local.id, start: start), target)
        advance(now)
    }

    package mutating func receive(_ datagram: ArraySlice<UInt8>, from source: Endpoint, now: Instant) {
        _ = sides.receive(datagram, from: source, as: local, limiter: &limiter, now: now)
        handleOutcomes(now)
        advance(now)
    }

    package mutating func deadlineReached(now: Instant) {
        sides.deadlineReached(as: local, now: now)
        handleOutcomes(now)
        while let id = retries.popDue(now) { retry(id, now: now) }
        advance(now)
    }

    /// Ends all visits, with what is known by now.
    package mutating func stop() {
        waiting.removeAll()
        for id in current.keys.sorted() { end(id) }
    }

    private mutating func add(_ contact: NodeContact) {
        guard !seen.contains(contact.id), seen.count < Self.maxNodes, local.canReach(contact), waiting.append(contact)
        else { return }
        seen.insert(contact.id)
    }

    private mutating func advance(_ now: Instant) {
        while current.count < Self.maxVisits, let contact = waiting.popFirst() {
            current[contact.id] = Progress(visit: NodeVisit(contact: contact), pingedAt: now)
            sides.ping(contact, by: version, as: local, now: now)
            handleOutcomes(now)
        }
        while let target = search?.target, let contact = search?.lookup.next() {
            sides.query(contact, for: .nodes(target: target), by: version, as: local, now: now)
            handleOutcomes(now)
        }
        guard let lookup = search?.lookup, lookup.isFinished else { return }
        search = nil
        if let found = lookup.result.first, found.id == lookup.target {
            visit(found, now: now)
        } else {
            outbox.append(.notFound)
        }
    }

    private mutating func handleOutcomes(_ now: Instant) {
        for (_, outcome) in sides.takeOutcomes() { handle(outcome, now: now) }
    }

    private mutating func handle(_ outcome: DiscoveryOutcome, now: Instant) {
        switch outcome {
        case .send(let datagram, let to), .contact(let datagram, let to): outbox.append(.send(datagram, to: to))
        case .endpointStated(let endpoint, _, _): stated = endpoint
        case .verified(let contact, let seq, _): verified(contact, seq: seq, now: now)
        case .unreachable(let contact, _): unreachable(contact, now: now)
        case .recordQueryEnded(let contact, let record):
            if let record {
                current[contact.id]?.visit.contact.record = record
                current[contact.id]?.visit.contact.tcpPort = record.tcpPort(for: contact.ip) ?? contact.tcpPort
            }
            askForNodes(contact, now: now)
        case .relayed(let contacts, let relay): relayed(contacts, by: relay)
        case .nodeQueryEnded(let contact, _):
            search?.lookup.ended(contact.id)
            askForNodes(contact, now: now)
        case .nodesRequested(let request): sides.v4.respond(to: request.endpoint, with: [], as: local, now: now)
        case .recordsRequested(let request):
            sides.v5?.respond(to: request, with: request.distances.contains(0) ? [local.record] : [], as: local)
        case .talkRequested(let request): sides.v5?.respond(to: request, with: [], as: local)
        case .contacted, .dropped, .talkEnded: return
        }
        // Responses to peers' requests are sent at once.
        if !sides.v4.outcomes.isEmpty || sides.v5?.outcomes.isEmpty == false { handleOutcomes(now) }
    }

    private mutating func verified(_ contact: NodeContact, seq: UInt64?, now: Instant) {
        guard let progress = current[contact.id], progress.visit.latency == nil else { return }
        // A node that isn't at the pinged endpoint may have contacted the survey from its real one.
        current[contact.id]?.visit.contact.ip = contact.ip
        current[contact.id]?.visit.contact.udpPort = contact.udpPort
        current[contact.id]?.visit.latency = now - progress.pingedAt
        current[contact.id]?.visit.observed = stated
        current[contact.id]?.visit.recordSeq = seq
        if let seq, seq > contact.seq {
            sides.query(contact, for: .record, by: version, as: local, now: now)
        } else {
            askForNodes(contact, now: now)
        }
    }

    private mutating func unreachable(_ contact: NodeContact, now: Instant) {
        guard let progress = current[contact.id], progress.visit.latency == nil else { return }
        guard progress.attempts < maxAttempts else { return end(contact.id) }
        retries.set(contact.id, to: now + Self.retryPause)
    }

    private mutating func retry(_ id: NodeID, now: Instant) {
        guard let contact = current[id]?.visit.contact else { return }
        current[id]?.attempts += 1
        current[id]?.pingedAt = now
        sides.ping(contact, by: version, as: local, now: now)
        handleOutcomes(now)
    }

    private mutating func relayed(_ contacts: [NodeContact], by relay: IPAddress) {
        let usable = contacts.filter { contact in
            RelayRules.mayName(contact.ip, port: contact.udpPort, from: relay)
                && (try? contact.publicKey.validated()) != nil
        }
        search?.lookup.received(usable)
        if isCrawling { for contact in usable { add(contact) } }
    }

    /// Queries a visited node for its neighbours at the next distance, or ends the visit if no query is left.
    private mutating func askForNodes(_ contact: NodeContact, now: Instant) {
        guard let progress = current[contact.id], progress.visit.latency != nil else { return }
        guard isCrawling, progress.queries < Self.queriesPerNode else { return end(contact.id) }
        current[contact.id]?.queries += 1
        let target = targets.take(at: 256 - 3 * progress.queries, from: contact.id, random: &random)
        sides.query(contact, for: .nodes(target: target), by: version, as: local, now: now)
    }

    private mutating func end(_ id: NodeID) {
        if let progress = current.removeValue(forKey: id) { outbox.append(.visited(progress.visit)) }
    }
}
