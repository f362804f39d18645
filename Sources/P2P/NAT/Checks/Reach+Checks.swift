package import StarlingDevP2P
import StarlingDiscovery
package import StarlingNodeRecord
import StarlingPeerBook
package import StarlingPrimitives
package import StarlingSansIO

// Reachability checks and network change detection.
extension Reach {
    /// How long a NAT may keep admitting connections from an address that the node has dialed.
    private static var natMemory: Duration { .seconds(600) }

    /// Registers a discovered node as a dial-back responder, if its record offers that.
    package mutating func found(_ contact: NodeContact, now: Instant) {
        guard contact.record?.value(of: Self.talkProtocol) != nil else { return }
        checks[Self.index(of: contact.ip)].add(contact, now: now)
    }

    /// Records a dial or hole punch to an address.
    package mutating func dialed(_ ip: IPAddress, now: Instant) { contacted[ip] = now }

    /// Returns the response to a TALKREQ.
    package mutating func checkRequested(_ request: [UInt8], from ip: IPAddress, now: Instant) -> [UInt8] {
        let (response, endpoint) = dialBack.answer(request, from: ip, now: now)
        if let endpoint {
            dialBacks += 1
            out.append(.order(.dialBack(endpoint)))
        }
        return response
    }

    package mutating func checkAnswered(_ response: [UInt8], by id: NodeID) {
        for index in checks.indices { checks[index].answered(by: id, reporting: DialBack.reportedIP(in: response)) }
    }

    /// Handles an inbound connection.
    ///
    /// - Returns: whether it is a dial-back, which the caller must close.
    package mutating func accepted(from source: Endpoint, _ node: Node, now: Instant) -> Bool {
        let index = Self.index(of: source.ip)
        let local = localState(index, node, now: now)
        let announced = (source.ip.isV4 ? node.record.ip : node.record.ip6)
            .flatMap { $0.isLAN ? nil : Endpoint(ip: $0, port: local.port) }
        return updateCheck(index) { check, _ in check.accepted(from: source, announced: announced, local, now: now) }
    }

    /// - Returns: whether the network has changed.
    package mutating func handle(_ input: ReachInput, now: Instant) -> Bool {
        switch input {
        case .addresses(let addresses, let reachable):
            defer { (self.addresses, families) = (addresses, reachable) }
            guard self.addresses != nil else { return false }
            networkChanged(.addresses, now: now)
            return true
        case .woke:
            networkChanged(.sleep, now: now)
            return true
        case .forwarded(let forwarding):
            forwardings = forwardings.filter { $0.endpoint.ip.isV4 != forwarding.endpoint.ip.isV4 } + [forwarding]
            checks[Self.index(of: forwarding.endpoint.ip)].restart(now: now)
            out.append(.event(.forwarded(forwarding)))
        case .notForwarded(let family, let why):
            for former in forwardings where family.contains(former.endpoint.ip) {
                checks[Self.index(of: former.endpoint.ip)].restart(now: now)
            }
            forwardings.removeAll { family.contains($0.endpoint.ip) }
            out.append(.event(.notForwarded(why)))
        }
        return false
    }

    /// - Parameter remaining: the number of peers that the node still has.
    /// - Returns: whether the network seems to have changed.
    package mutating func peerLeft(_ peer: Peer, _ cause: CloseCause, remaining: Int, now: Instant) -> Bool {
        guard cause == .network || cause == .timeout(.idle), !peer.endpoint.ip.isLAN, !peer.connection.isRelayed,
            losses.lost(remaining: remaining, now: now)
        else { return false }
        networkChanged(.losses, now: now)
        return true
    }

    mutating func advanceChecks(_ node: Node, now: Instant) {
        for index in checks.indices where checks[index].deadline ?? .distantFuture <= now {
            let local = localState(index, node, now: now)
            for responder in updateCheck(index, { $0.deadlineReached(local, random: &$1, now: now) }) {
                out.append(.talk(DialBack.request(port: local.port), to: responder))
            }
            if let ip = checks[index].confirmed.take() { out.append(.addressConfirmed(ip)) }
        }
    }

    private static func index(of ip: IPAddress) -> Int { ip.isV4 ? 0 : 1 }

    private mutating func networkChanged(_ change: ReachEvent.Change, now: Instant) {
        for index in checks.indices { checks[index].restart(now: now) }
        losses.suppress(now: now)
        out.append(.event(.networkChanged(change)))
    }

    /// Updates a check, and emits an event if its verdict changes.
    private mutating func updateCheck<Result>(_ index: Int, _ body: (inout ReachCheck, inout NodeRandom) -> Result)
        -> Result
    {
        let before = checks[index].verdict
        let result = body(&checks[index], &random)
        if checks[index].verdict != before { out.append(.event(.judged(checks[index].verdict))) }
        return result
    }

    private func localState(_ index: Int, _ node: Node, now: Instant) -> ReachCheck.LocalState {
        let (record, contacted, book) = (node.record, contacted, node.book)
        let own = (addresses ?? []) + forwardings.filter { $0.method != .stun }.map(\.endpoint.ip)
        return ReachCheck.LocalState(
            port: (index == 0 ? record.tcp : record.tcp6 ?? record.tcp) ?? 0,
            hasContacted: { contacted[$0].map { now - $0 < Self.natMemory } == true || book.hasDialed($0) },
            isOwn: { [given] in own.contains($0) || given.contains($0) })
    }
}
