package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO

extension PeerBook {
    // MARK: Queries

    /// The score of a node's offences, in points; 0 for an unknown node.
    package func score(of id: NodeID, now: Instant) -> Int { standings[id]?.score(table, now: now) ?? 0 }

    /// The score of an address's subnet, in points; 0 for an unknown one and on a local network.
    package func subnetScore(of ip: IPAddress, now: Instant) -> Int { subnetScores.score(of: ip, table, now: now) }

    /// When the ban of a node ends; nil if it isn't banned.
    package func ban(of id: NodeID, now: Instant) -> Instant? { standings.ban(of: id, now: now)?.until }

    func isBannedByOperator(_ id: NodeID, at ip: IPAddress, now: Instant) -> Bool {
        manualBans.matches(id, at: ip, now: now) && !isOperatorPeer(id)
    }

    /// Whether `NodeCore` currently drops a node's gossip, and throttles it to one request every two seconds.
    package func isIgnored(_ id: NodeID, now: Instant) -> Bool {
        guard !trusted.contains(id), let standing = standings[id] else { return false }
        return standing.isIgnored(table, now: now)
    }

    /// The connection limit for an address's subnet: `PeerLimits.maxPeersPerSubnet`, lowered according to its score.
    func maxPeersPerSubnet(at ip: IPAddress, now: Instant) -> Int {
        subnetScores.maxPeers(of: limits.maxPeersPerSubnet, at: ip, table, now: now)
    }

    // MARK: Offences and merits

    /// Penalizes a connected node for an offence. If the verdict is to disconnect, the connection is removed from the book.
    ///
    /// Late and empty responses are excused if a relay, a network change or the peer's upload limit can explain them.
    /// Otherwise they are `Lapses`: too many close the connection, within the `RemovalQuota` unless it is a browser's.
    package mutating func report(_ offence: Offence, by connection: ConnectionID, now: Instant) -> Verdict {
        guard let link = connections[connection], let id = link.node else { return .excused }
        if offence.isLateness {
            guard !link.isRelayed, !predatesNetworkChange(link, now: now) else { return .excused }
            var isExplained = false
            connections.updateUsefulness(of: connection) { isExplained = $0.consumeGrace(now: now) }
            if isExplained { return .excused }
        }
        if table.isLapse(offence) {
            guard connections.addLapse(offence, to: connection, table, now: now), !trusted.contains(id),
                link.isBrowser || removalQuota.claim(offence, id, at: link.endpoint.ip, peerCount: peerCount, now: now)
            else { return .excused }
            close(connection, .timeout, now: now)
            return .excused
        }
        let verdict: Verdict =
            link.isBrowser
            ? penalizeBrowser(id, for: offence) : penalize(offence, by: id, at: link.endpoint.ip, now: now)
        if case .disconnect(let reason) = verdict { end(connection, .local(reason), now: now) }
        return verdict
    }

    /// Credits a peer with a merit. Merits decay. They protect the most useful peers from rotation, and never offset an offence.
    ///
    /// - Parameters:
    ///   - bytes: the size of a response.
    ///   - latency: the time from the request to the response.
    package mutating func credit(
        _ merit: Merit, to connection: ConnectionID, bytes: Int = 0, latency: Duration? = nil, now: Instant
    ) {
        let table = table
        connections.updateUsefulness(of: connection) {
            $0.add(merit, bytes: bytes, latency: latency, table, now: now)
        }
    }

    /// Clears a node's score and bans at the operator's request.
    mutating func pardon(_ id: NodeID, now: Instant) {
        let score = score(of: id, now: now)
        let wasBanned = manualBans.expiries.removeValue(forKey: .node(id)) != nil
        if wasBanned || score > 0 || standings.ban(of: id, now: now) != nil { emit(.pardoned(id, score: score)) }
        standings.pardon(id, now: now)
    }

    /// Browser tabs have no score: their keys are free, and any web page can make a visitor's browser misbehave from that address.
    private mutating func penalizeBrowser(_ tab: NodeID, for offence: Offence) -> Verdict {
        emit(.offence(tab, offence, score: table[offence].points))
        return table[offence].points > 0 ? .disconnect(table[offence].reason) : .keep
    }

    /// Penalizes a node for an offence, and updates its `Standing.State` according to the new score.
    mutating func penalize(_ offence: Offence, by id: NodeID, at ip: IPAddress, now: Instant) -> Verdict {
        let rule = table[offence]
        let isTrusted = trusted.contains(id)
        let isPrivileged = isTrusted || isStatic(id)
        let points = isPrivileged ? min(rule.points, table[.privilegedPoints]) : rule.points
        let wasIgnored = isIgnored(id, now: now)
        let score = standings.penalize(points, to: id, for: offence, table, now: now).score(table, now: now)
        emit(.offence(id, offence, score: score))
        if !isPrivileged { penalizeSubnet(of: ip, points, now: now) }
        if !isTrusted, score >= table[.disconnectAt] {
            if let exhausted = exhaustedRule(against: id, at: ip, now: now) {
                spare(id, exhausted, score: score, now: now)
            } else {
                exclude(id, at: ip, score: score, for: offence, now: now)
                return .disconnect(rule.reason)
            }
        }
        if !wasIgnored, isIgnored(id, now: now) {
            if isWithinIgnoreQuota(id, now: now) {
                emit(.ignored(id, score: score))
            } else {
                standings.stopIgnoring(id)
            }
        }
        return .keep
    }

    /// Penalizes an address's subnet. The caller must ensure that the offence came from there: either the remote node
    /// has authenticated, or it initiated the connection.
    mutating func penalizeSubnet(of ip: IPAddress, _ points: Int, now: Instant) {
        guard subnetScores.penalize(points, to: ip, table, now: now) else { return }
        emit(.subnetClosed(Subnet(ip), score: subnetScores.score(of: ip, table, now: now)))
    }

    /// Whether ignoring the node stays within `ignorePercent`. Subjective rules may ignore only a share of the peers,
    /// because on a bad local link all of them are late.
    private func isWithinIgnoreQuota(_ id: NodeID, now: Instant) -> Bool {
        guard standings[id]?.decisiveSubjectiveRule(for: .ignoreAt, table, now: now) != nil else { return true }
        let peers = connections.ready.compactMap { $0.isBrowser ? nil : $0.node }
        let ignored = peers.count { isIgnored($0, now: now) }
        return ignored <= max(1, peers.count * table[.ignorePercent] / 100)
    }

    // MARK: Removal

    /// The subjective rule that would remove the node but has exhausted its removal quota; nil if the node may be removed.
    private func exhaustedRule(against id: NodeID, at ip: IPAddress?, now: Instant) -> Offence? {
        guard let rule = standings[id]?.decisiveSubjectiveRule(for: .disconnectAt, table, now: now) else { return nil }
        // A connection that is about to become a peer counts as one, because a wrong local clock shows there first.
        let links = connections.links(of: id)
        let isPeer = links.contains { $0.phase == .ready }
        let isNext = !isPeer && links.contains { $0.phase == .greeted }
        let peerCount = connections.peerCount + (isNext ? 1 : 0)
        if isPeer || isNext, peerCount <= 1 { return rule }
        return removalQuota.permits(rule, id, at: ip, peerCount: peerCount, now: now) ? nil : rule
    }

    /// Excludes a node whose score has reached `disconnectAt`, and bans it at `banAt`. A static node is only disconnected.
    private mutating func exclude(
        _ id: NodeID, at ip: IPAddress?, score: Int, for offence: Offence, now: Instant
    ) {
        if let rule = standings[id]?.decisiveSubjectiveRule(for: .disconnectAt, table, now: now) {
            removalQuota.recordRemoval(by: rule, of: id, at: ip, now: now)
        }
        removalQuota.forgetSpared(id)
        guard !isStatic(id) else { return }
        standings.exclude(id)
        if score >= table[.banAt], standings.ban(of: id, now: now) == nil {
            let until = standings.ban(id, at: ip, for: offence, table, now: now)
            contacts.remove(id)
            emit(.banned(id, for: offence, until: until))
        }
    }

    /// Defers the removal of a node, because the rule's quota is exhausted.
    private mutating func spare(_ id: NodeID, _ rule: Offence, score: Int, now: Instant) {
        if removalQuota.spare(id, now: now) { emit(.spared(id, rule, score: score)) }
    }

    /// Removes the spared nodes whose scores are still too high, as far as the quota permits.
    mutating func reviewSpared(now: Instant) {
        for id in removalQuota.spared {
            let links = connections.links(of: id)
            let score = score(of: id, now: now)
            guard !links.isEmpty, !trusted.contains(id), score >= table[.disconnectAt],
                let offence = standings[id]?.tallies.last?.offence
            else {
                removalQuota.forgetSpared(id)
                continue
            }
            let ip = links.first?.endpoint.ip
            if let exhausted = exhaustedRule(against: id, at: ip, now: now) {
                spare(id, exhausted, score: score, now: now)
            } else {
                exclude(id, at: ip, score: score, for: offence, now: now)
                for link in links { close(link.connection, table[offence].reason, now: now) }
            }
        }
        removalQuota.scheduleReview(now: now)
    }
}

extension Offence {
    /// Whether the peer failed to send requested or announced data, which an upload limit can also cause.
    fileprivate var isLateness: Bool {
        switch kind {
        case .requestTimeout, .uselessResponse, .brokenPromise: true
        default: false
        }
    }
}
