import StarlingEthCrypto
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

// Lookups, and verification of the nodes that they find.
extension NodeDiscovery {
    /// Starts the next lookups if they are due, one per protocol version. The target is this node's ID for a refresh,
    /// and otherwise random. Queued searches run between the scheduled lookups.
    mutating func beginLookup(_ now: Instant) {
        guard lookups.deadline <= now else { return }
        if lookups.schedule.next > now { return lookups.beginSearch(by: versions, from: table, random: &random) }
        let isRefresh = lookups.schedule.beginRefreshIfDue(now: now, random: &random)
        if isRefresh || table.count == 0 { startFromEntryPoints(now) }
        let own = local.record.publicKey
        let target = isRefresh ? own : PublicKey(random.bytes(PublicKey.byteCount)) ?? own
        lookups.beginScheduled(target, by: versions, from: table, random: &random)
    }

    /// Queues a lookup of one node. Its results appear in `knownContacts(of:)`.
    package mutating func search(for id: NodeID, now: Instant) {
        lookups.searches.add(id)
        startDueWork(now)
    }

    /// A node's address in the table, followed by the unverified ones that searches have found.
    package func knownContacts(of id: NodeID) -> [NodeContact] {
        (table[id].map { [$0.contact] } ?? []) + lookups.searches.contacts(of: id)
    }

    private mutating func startFromEntryPoints(_ now: Instant) {
        for contact in lookups.entryPoints {
            local.addVoter(contact.ip)
            table.add(contact, from: .found, by: versions, now: now, random: &random)
            let entry = table[contact.id]
            for version in versions.all {
                if let entry, entry.liveVersions.contains(version) {
                    // The owner may have given a new address, while the node still seems to be live at the former one.
                    if entry.contact.udpEndpoint != contact.udpEndpoint { ping(contact, by: version, now: now) }
                } else {
                    verifications.addEntryPoint(contact, by: version)
                }
            }
        }
    }

    /// Sends the queries that the lookups may send now, and ends them if they are finished.
    mutating func advanceLookup(_ now: Instant) {
        while let (contact, kind, version) = lookups.nextQuery(among: members) {
            sides.query(contact, for: kind, by: version, as: local, now: now)
            handleOutcomes(now)
        }
        if lookups.endIfFinished(liveCount: knownCount, now: now, random: &random) { counters.lookups += 1 }
        if lookups.deadline < .distantFuture, sample?.beginRefill() == true { lookups.schedule.hurry(now: now) }
    }

    /// Handles nodes that the peer at `relay` has relayed, except those that `RelayRules` forbids. They may vote on this node's
    /// address if the relay may, or if there are only strangers to learn from, as for a bootnode.
    mutating func learn(
        _ contacts: [NodeContact], from relay: IPAddress, by version: DiscoveryVersion, now: Instant
    ) {
        var merged: [NodeContact] = []
        for contact in contacts where contact.id != id && local.accepts(contact, from: relay) {
            table.add(contact, from: .found, by: DiscoveryVersions(version), now: now, random: &random)
            if local.isVoter(relay) || lookups.entryPoints.isEmpty { local.addVoter(contact.ip) }
            if contact.id == lookups.searchedID { lookups.searches.record(contact) }
            // What is known first-hand takes precedence over what a third party says.
            let entry = table[contact.id]
            merged.append(entry?.contact ?? contact)
            if version == .v5, sample != nil, let record = contact.record, isWanted?(record) == false {
                recordSearch.add(contact, random: &random)
            } else if entry.map({ !$0.liveVersions.contains(version) })
                ?? (verifiesAll && announced[contact.id]?.isDropped != false)
            {
                if enqueueInSample(.init(contact: contact, version: version), isVerified: false) { continue }
                verifications.add(contact, by: version, now: now)
            }
        }
        lookups.received(merged, by: version)
    }

    /// Verifies nodes that were learned outside of discovery, as if the peer at `namer` had relayed them.
    package mutating func learn(_ contacts: [NodeContact], from namer: IPAddress, now: Instant) {
        for version in versions.all { learn(contacts, from: namer, by: version, now: now) }
        startDueWork(now)
    }

    mutating func beginVerifications(_ now: Instant) {
        while sides.canVerify, let next = verifications.popFirst() ?? verifications.popRetry(demand: demand, now: now) {
            guard table[next.contact.id]?.liveVersions.contains(next.version) != true else { continue }
            if next.isEntryPoint || contacts.hasRoom(for: next.contact.udpEndpoint, now: now) {
                ping(next.contact, by: next.version, now: now)
            } else {
                verifications.forget(next)
            }
        }
    }

    /// Sends a liveness check to a table entry, in a random one of the versions that both nodes support.
    mutating func check(_ contact: NodeContact, now: Instant) {
        let spoken = table.versions(of: contact.id).intersection(versions).all
        guard let first = spoken.first else { return }
        ping(contact, by: spoken.count > 1 && Bool.random(using: &random) ? spoken[1] : first, now: now)
    }
}

extension LocalNode {
    /// Whether a relayed contact is valid and reachable, and `RelayRules` allows it from the peer at `relay`.
    fileprivate func accepts(_ contact: NodeContact, from relay: IPAddress) -> Bool {
        RelayRules.mayName(contact.ip, port: contact.udpPort, from: relay) && reachable.contains(contact.ip)
            && (try? contact.publicKey.validated()) != nil
    }
}
