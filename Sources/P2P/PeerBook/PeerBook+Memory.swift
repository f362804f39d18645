package import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
package import StarlingSansIO

// The state that persists across restarts: scores, bans and good contacts, including the anchors.
extension PeerBook {
    /// Updates the contacts of all peers, and returns the records to persist, ordered by key.
    ///
    /// A record changes only when its subject's state does. There are at most `maxStandings` records for nodes and as
    /// many for addresses, `maxSubnetScores` for subnets and `maxKnownContacts` for contacts.
    ///
    /// - Complexity: O(n log n) in the number of records.
    package mutating func collectRecords(now: Instant) -> [PeerRecord] {
        for link in connections.ready { updateContact(of: link, now: now) }
        var records = manualBans.records(now: now)
        for (id, standing) in standings.nodes where !standing.isExpired(table, now: now) {
            records.append(standing.record(of: id))
        }
        for (subnet, entry) in subnetScores.entries where entry.clearAt > now {
            records.append(entry.record(of: subnet))
        }
        for (ip, ban) in standings.addresses where ban.until > now { records.append(ban.record(of: ip)) }
        let anchors = anchors(now: now).map(\.id)
        for (id, entry) in contacts.entries {
            records.append(entry.record(anchorRank: anchors.firstIndex(of: id).map { $0 + 1 }))
        }
        return records.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    /// Restores the records of an earlier run. Scores have decayed in the meantime. Good contacts become candidates,
    /// and the anchors among them are dialed first.
    ///
    /// - Returns: the keys of the invalid records, with their errors.
    package mutating func restore(_ records: [PeerRecord], now: Instant) -> [(key: [UInt8], error: PeerRecordError)] {
        var damaged: [(key: [UInt8], error: PeerRecordError)] = []
        var anchors: [(rank: Int, id: NodeID)] = []
        // Ordered by key, automatic bans come before contacts.
        for record in records.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            do throws(PeerRecordError) {
                if let anchor = try restore(record, now: now) { anchors.append(anchor) }
            } catch {
                damaged.append((record.key, error))
            }
        }
        anchors.sort { $0 < $1 }
        contacts.setAnchors(anchors.prefix(PeerLimits.maxAnchors).map(\.id))
        return damaged
    }

    /// The minimum age of a session after which a peer is a good contact, whatever it has contributed.
    static var goodContactAge: Duration { .seconds(30) }

    /// The peers to dial first after a restart, the most important first. They keep an attacker who floods a fresh node
    /// with candidates from taking all slots.
    ///
    /// Peers that have delivered blocks come first, outbound before inbound; then the last run's anchors that delivered
    /// blocks; then the other outbound peers, by contribution. Ties go to the oldest connection. At most two anchors are in one network group.
    package func anchors(now: Instant) -> [NodeContact] {
        let peers = connections.ready.filter { !$0.isInbound || contribution(of: $0, now: now) == .blocks }
            .sorted {
                ($0.isInbound ? 1 : 0, $0.since, $0.connection) < ($1.isInbound ? 1 : 0, $1.since, $1.connection)
            }
        func ids(_ contribution: Contribution) -> [NodeID] {
            peers.filter { self.contribution(of: $0, now: now) == contribution }.compactMap(\.node)
        }
        let earlier = contacts.anchors.filter { contacts.contribution(of: $0) == .blocks }
        var chosen: [NodeContact] = []
        var groups = PrefixCounter<NetworkGroup>()
        for id in ids(.blocks) + earlier + ids(.gossip) + ids(.nothing) where chosen.count < PeerLimits.maxAnchors {
            guard let contact = candidates[id]?.contact ?? contacts.entries[id]?.contact,
                groups.count(of: contact.ip) < PeerLimits.maxAnchorsPerGroup, !chosen.contains(where: { $0.id == id })
            else { continue }
            groups.add(contact.ip)
            chosen.append(contact)
        }
        return chosen
    }

    /// - Returns: the rank and id of an anchor; nil for another record.
    private mutating func restore(
        _ record: PeerRecord, now: Instant
    ) throws(PeerRecordError) -> (rank: Int, id: NodeID)? {
        let table = table
        let subject = record.key.dropFirst()
        switch (record.key.first.flatMap(PeerRecord.Kind.init), NodeID(subject), IPAddress(bytes: subject)) {
        case (.standing, let id?, _):
            let standing = try record.read { (list) throws(RLPError) in try Standing(&list, table, now: now) }
            standings.restore(standing, of: id, table, now: now)
        case (.subnet, _, let ip?):
            let entry = try record.read { (list) throws(RLPError) in try SubnetScores.Entry(&list, table, now: now) }
            subnetScores.restore(entry, of: Subnet(ip), table, now: now)
        case (.addressBan, _, let ip?):
            let ban = try record.read { (list) throws(RLPError) in try Standings.AddressBan(&list, table, now: now) }
            standings.restore(ban, of: ip)
        case (.contact, let id?, _):
            let (entry, rank) = try record.read { (list) throws(RLPError) in
                try KnownContacts.Entry.read(&list, now: now)
            }
            guard entry.contact.id == id else { throw .malformed(.invalidValue) }
            contacts.update(
                entry.contact, isProven: entry.isProven, contribution: entry.contribution, met: entry.lastMet)
            guard addCandidate(entry.contact, from: .previousRun, now: now) == nil, let rank else { return nil }
            return (rank, id)
        case (.manualBan, _, _): try manualBans.restore(record)
        default: throw .unknownKey
        }
        return nil
    }

    /// Remembers a peer as a good contact if it has been connected for a while or has contributed, its score is zero,
    /// and its address is verified. Link-local addresses are skipped: they may belong to another interface after a restart.
    mutating func updateContact(of link: ConnectionTable.Link, now: Instant) {
        let contribution = link.usefulness.contribution(table, now: now)
        guard let id = link.node, link.isReady(for: Self.goodContactAge, now: now) || contribution > .nothing,
            score(of: id, now: now) == 0, let candidate = candidates[id], candidate.proof > .unverified,
            !candidate.contact.ip.isLinkLocal
        else { return }
        // Rounded, so that the record doesn't change at each call.
        let seconds = now.unixSeconds - now.unixSeconds % 600
        contacts.update(
            candidate.contact, isProven: link.isReady(for: limits.rotationAge, now: now), contribution: contribution,
            met: Instant(unixSeconds: seconds))
        if contribution == .blocks { candidates.setUseful(id, true) }
    }
}
