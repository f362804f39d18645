package import StarlingNodeRecord
import StarlingPrimitives
package import StarlingSansIO

// Applies each `DiscoveryOutcome` to the table and the local record, and emits effects for the owner.
extension NodeDiscovery {
    /// After this many failed queries in a row a node is removed from the table (go-ethereum's
    /// `maxFindnodeFailures`).
    private static let maxFailedQueries: UInt8 = 5

    /// Pings a contact, unless a ping is pending.
    mutating func ping(
        _ contact: NodeContact, isReturn: Bool = false, by version: DiscoveryVersion, now: Instant
    ) {
        sides.ping(contact, isReturn: isReturn, by: version, as: local, now: now)
        handleOutcomes(now)
    }

    /// Handles the pending outcomes, in order. Call it after every call to `sides`, so that effects keep their causal
    /// order.
    mutating func handleOutcomes(_ now: Instant) {
        for (version, outcome) in sides.takeOutcomes() { handle(outcome, by: version, now: now) }
    }

    private mutating func handle(_ outcome: DiscoveryOutcome, by version: DiscoveryVersion, now: Instant) {
        switch outcome {
        case .send(let datagram, let endpoint): send(datagram, to: endpoint)
        case .contact(let datagram, let endpoint):
            if lookups.isEntryPoint(endpoint) || contacts.admit(endpoint, now: now) { send(datagram, to: endpoint) }
        case .dropped(let reason): counters.count(reason)
        case .verified(let contact, let seq, let isInbound):
            contacts.answered(at: contact.udpEndpoint)
            verified(contact, seq: seq, isInbound: isInbound, by: version, now: now)
        case .unreachable(let contact, let isInbound): unreachable(contact, isInbound: isInbound, by: version, now: now)
        case .contacted(let contact, let seq): contacted(contact, seq: seq, by: version, now: now)
        case .relayed(let contacts, let relay): learn(contacts, from: relay, by: version, now: now)
        case .nodeQueryEnded(let contact, let failures):
            nodeQueryEnded(contact, failures: failures, by: version, now: now)
        case .recordQueryEnded(let contact, let record): recordQueryEnded(contact, record, by: version)
        case .endpointStated(let endpoint, let contact, let isInbound):
            let change = local.endpointStated(endpoint, by: contact, isInbound: isInbound, now: now)
            if let change { outbox.append(change) }
        case .nodesRequested(let request):
            sides.v4.respond(to: request.endpoint, with: members.nodes(for: request, in: table), as: local, now: now)
            handleOutcomes(now)
        case .recordsRequested(let request):
            let records: [NodeRecord] = members.records(for: request, in: table, own: local.record, &random)
            sides.v5?.respond(to: request, with: records, as: local)
            handleOutcomes(now)
        case .talkRequested(let request): outbox.append(.talkRequested(request))
        case .talkEnded(let ticket, let response): outbox.append(.talkEnded(ticket: ticket, response: response))
        }
    }

    private mutating func send(_ datagram: [UInt8], to endpoint: Endpoint) {
        counters.countSent(bytes: datagram.count)
        outbox.append(.send(datagram, to: endpoint))
    }

    private mutating func verified(
        _ contact: NodeContact, seq: UInt64?, isInbound: Bool, by version: DiscoveryVersion, now: Instant
    ) {
        let entry = table[contact.id]
        if entry?.contact.udpEndpoint == contact.udpEndpoint {
            table.checkSucceeded(contact.id, at: contact.udpEndpoint, by: version, now: now, random: &random)
            rivals[contact.id] = nil
        } else if let entry, entry.isLive {
            rivals[contact.id] = Rival(contact: contact, seq: seq, version: version)
            ping(entry.contact, by: version, now: now)
            return
        } else if lookups.isInitialised || !isInbound {
            table.add(
                contact, from: .firstHand, isLive: true, by: DiscoveryVersions(version), now: now, random: &random)
        }
        if announced[contact.id]?.isSilent == true {
            announced[contact.id] = nil
            lookups.regained(contact.id)
            outbox.append(.returned(contact.id, at: contact.ip))
        }
        if enqueueInSample(.init(contact: contact, version: version, seq: seq), isVerified: true) { return }
        if announced[contact.id] == nil { lookups.discovered(liveCount: knownCount, now: now, random: &random) }
        report(table.known(contact), seq: seq, by: version)
    }

    private mutating func unreachable(
        _ contact: NodeContact, isInbound: Bool, by version: DiscoveryVersion, now: Instant
    ) {
        counters.pingsFailed += 1
        guard !move(awayFrom: contact, now: now) else { return }
        if lookups.needsEntryPoint(contact, table) {
            announced[contact.id] = announced[contact.id] ?? .silent(contact)
            outbox.append(.entryPointSilent(contact))
        }
        // A stranger that ignores its return ping gets no place in the queue.
        if !isInbound {
            verifications.addOtherFamily(of: contact, local.reachable, lookups, by: version, now: now)
            verifications.pingFailed(contact, by: version, now: now)
        }
        let promoted = table.checkFailed(
            contact.id, at: contact.udpEndpoint, by: version, now: now, random: &random)
        if let promoted { verifications.addPromoted(promoted, table, versions, now: now) }
        // The owner may give up on the node, so it must be notified if the node returns.
        if table[contact.id]?.isLive != true, let former = announced[contact.id], !former.isSilent,
            former.endpoint == contact.udpEndpoint
        {
            announced[contact.id]?.isSilent = true
            lookups.lost(contact, now: now, random: &random)
        }
    }

    /// Moves an unresponsive entry to its other endpoint in `rivals`, if it has one.
    ///
    /// - Returns: whether the endpoint has changed.
    private mutating func move(awayFrom contact: NodeContact, now: Instant) -> Bool {
        guard let rival = rivals[contact.id], table[contact.id]?.contact.udpEndpoint == contact.udpEndpoint else {
            return false
        }
        rivals[contact.id] = nil
        table.add(
            rival.contact, from: .firstHand, isLive: true, by: DiscoveryVersions(rival.version), now: now,
            random: &random)
        report(table.known(rival.contact), seq: rival.seq, by: rival.version)
        return true
    }

    /// Handles a ping from a node with an endpoint proof. A ping alone never changes an entry's endpoint, because an
    /// attacker can replay it from another source address.
    private mutating func contacted(
        _ contact: NodeContact, seq: UInt64?, by version: DiscoveryVersion, now: Instant
    ) {
        if let entry = table[contact.id], entry.contact.udpEndpoint != contact.udpEndpoint {
            ping(contact, isReturn: true, by: version, now: now)
            return
        }
        if lookups.isInitialised {
            table.add(contact, from: .firstHand, by: DiscoveryVersions(version), now: now, random: &random)
            if table[contact.id]?.isLive == false { ping(contact, isReturn: true, by: version, now: now) }
        }
        if let former = announced[contact.id], let seq, seq > former.seq {
            fetchRecord(table.known(contact), by: version)
        }
    }

    private mutating func nodeQueryEnded(
        _ contact: NodeContact, failures: UInt8, by version: DiscoveryVersion, now: Instant
    ) {
        if failures == 0 { counters.queriesAnswered += 1 } else { counters.queriesFailed += 1 }
        // Removes a node that has returned no nodes five times in a row, unless its bucket has few entries
        // (go-ethereum's `trackRequest`).
        if failures >= Self.maxFailedQueries,
            table.entryCount(inBucketOf: contact.id) >= KademliaTable.bucketSize / 4,
            let promoted = table.remove(contact.id, now: now, random: &random)
        {
            verifications.addPromoted(promoted, table, versions, now: now)
        }
        lookups.queryEnded(contact.id, by: version)
    }
}

// TALKREQ: requests of application protocols, which only discv5 has.
extension NodeDiscovery {
    /// Sends a request to a node. The effect `talkEnded` with the same ticket follows.
    package mutating func talk(
        _ message: [UInt8], protocolID: [UInt8], to contact: NodeContact, ticket: UInt64, now: Instant
    ) {
        guard sides.v5 != nil else { return outbox.append(.talkEnded(ticket: ticket, response: nil)) }
        sides.v5?.talk(message, protocolID: protocolID, to: contact, ticket: ticket, as: local, now: now)
        handleOutcomes(now)
        updateDeadline()
    }

    /// Answers a request of another node.
    package mutating func respond(to request: TalkRequestV5, with message: [UInt8], now: Instant) {
        sides.v5?.respond(to: request, with: message, as: local)
        handleOutcomes(now)
    }
}
