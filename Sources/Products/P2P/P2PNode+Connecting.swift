import Synchronization

extension P2PNode {
    private static let defaultConnectTimeout: Duration = .seconds(30)

    /// Connects to the node with an `enode://` URL, an `enr:` record, or a node ID in hexadecimal.
    ///
    /// After a successful call the node redials whenever the connection ends, until `RemotePeer.disconnect`. Call `connect`
    /// again to get the peer of the new connection. Discovery also starts from that node, as from a bootnode.
    ///
    /// If the node is already connected at another address, it has 3 s to answer a ping there. Otherwise it is dialed anew.
    ///
    /// The call waits for up to 30 s. It fails at once on a closed port, unless an earlier call has reached that node.
    ///
    /// - Throws: `connectionFailed`, with the cause of the last attempt, such as `connectionRefused` or `peerFull`.
    @discardableResult
    public func connect(_ url: String) async throws(MessageError) -> RemotePeer {
        try await connect(url, timeout: Self.defaultConnectTimeout, waits: false)
    }

    /// Connects as `connect(_:)` does, but retries until the timeout if the other node is still starting or is full.
    @discardableResult
    public func connect(_ url: String, timeout: Duration = .seconds(30)) async throws(MessageError) -> RemotePeer {
        try await connect(url, timeout: timeout, waits: true)
    }

    /// Connects to the node with this URL; see `connect(_:)` for a string.
    @discardableResult
    public func connect(_ url: EnodeURL) async throws(MessageError) -> RemotePeer { try await connect(url.description) }

    /// Connects to the node with this URL; see `connect(_:timeout:)` for a string.
    @discardableResult
    public func connect(_ url: EnodeURL, timeout: Duration = .seconds(30)) async throws(MessageError) -> RemotePeer {
        try await connect(url.description, timeout: timeout)
    }

    private func connect(_ url: String, timeout: Duration, waits: Bool) async throws(MessageError) -> RemotePeer {
        if let id = NodeID(hex: url) { return try await connect(id, timeout: timeout) }
        let reference: NodeReference
        do {
            reference = try NodeReference(url)
        } catch {
            throw .connectionFailed(error.description)
        }
        let id = reference.publicKey.nodeID
        let hadPeer = formerPeers.withLock { $0.contains(id) }
        return try await connect(to: reference, timeout: timeout.clampedTimeout, waits: waits || hadPeer)
    }

    func connect(to reference: NodeReference, timeout: Duration, waits: Bool = false) async throws(MessageError)
        -> RemotePeer
    {
        if let reason = reference.dialObstacle { throw .connectionFailed(reason) }
        let id: NodeID = reference.publicKey.nodeID
        guard reference.publicKey != service.configuration.node.key.publicKey else {
            throw .connectionFailed("\(reference) is this node; pass the other node's URL")
        }
        let wasStatic: Bool = (try? await service.read { $0.isStaticPeer(id) }) ?? false
        // Removing a static peer would also revoke its trust.
        let isTrusted: Bool = service.configuration.node.trustedPeers.contains(reference.publicKey)
        attempts.withLock { $0[id, default: (0, wasStatic || isTrusted)].count += 1 }
        do {
            let peer: RemotePeer = try await dial(reference, timeout: timeout, waits: waits)
            formerPeers.withLock { _ = $0.insert(id, now: Instant(nanoseconds: 0)) }
            await endAttempt(id, isConnected: true)
            try? await service.send(.seedDiscovery(id))
            return peer
        } catch {
            await endAttempt(id, isConnected: false)
            throw error
        }
    }

    private func endAttempt(_ id: NodeID, isConnected: Bool) async {
        let isAbandoned: Bool = attempts.withLock { attempts in
            guard let (count, staysStatic) = attempts.removeValue(forKey: id) else { return false }
            if count > 1 { attempts[id] = (count - 1, staysStatic || isConnected) }
            return count == 1 && !staysStatic && !isConnected
        }
        if isAbandoned { try? await service.removeStaticPeer(id) }
    }

    /// Waits in steps, so that a failure that no retry can fix ends the wait early.
    private func dial(_ reference: NodeReference, timeout: Duration, waits: Bool) async throws(MessageError)
        -> RemotePeer
    {
        let start = ContinuousClock.now
        guard let before = try? await service.snapshot else { throw .stopped }
        let nodeTime: Instant = before.takenAt
        do {
            try await service.addPeer(reference)
        } catch {
            if case .notRunning = error { throw .stopped }
            throw .connectionFailed(error.description)
        }
        let id: NodeID = reference.publicKey.nodeID
        try await service.checkSession(with: reference, in: before, until: start + timeout)
        // The peers at the time of the first refusal by a full node.
        var earlier: Set<NodeID>?
        var lastDial = start
        // A session that is about to be refused clears the obstacle for a moment.
        var lastObstacle: Obstacle?
        while true {
            let step = min(.milliseconds(250), timeout - (.now - start))
            if let peer = try await waitForPeer(id, timeout: step) { return peer }
            let peers = (try? await service.snapshot.peers) ?? []
            let session = peers.first { $0.peer.id == id }
            if let session, !session.capabilities.contains(name) {
                throw .connectionFailed("\(id.short) doesn't run \(name); check its protocol name and version")
            }
            let obstacle = await service.obstacle(for: id, since: nodeTime)
            lastObstacle = obstacle ?? lastObstacle
            let hasTimedOut = .now - start >= timeout
            // A router may refuse the dial, although a common peer can still introduce the node behind it.
            let mayTraverseNAT =
                reference.contact?.ip.isLoopback != true
                && peers.contains { $0.capabilities.contains(ReachCapability.name) }
            if obstacle == .closedPort, session == nil, hasTimedOut || !waits && !mayTraverseNAT {
                throw .connectionRefused
            }
            // The backoff would outlast a short timeout. A closed port has no limit on attempts to exceed.
            if obstacle == .closedPort, waits, .now - lastDial >= .milliseconds(500) {
                lastDial = .now
                try? await service.addPeer(reference)
            }
            if lastObstacle == .fullNode, obstacle != nil || hasTimedOut {
                if earlier == nil {
                    earlier = Set(peers.map(\.peer.id) + [id])
                    try? await service.send(.seedDiscovery(id))
                }
                let isIntroduced = peers.contains { earlier?.contains($0.peer.id) == false }
                if hasTimedOut || !waits && isIntroduced { throw .peerFull }
            }
            if obstacle?.scope == .mismatch || hasTimedOut {
                let cause: String =
                    lastObstacle?.libraryText
                    ?? "no session within \(timeout); check that the node is running, and that this one has fewer than maxPeers peers"
                throw .connectionFailed("can't connect to \(id.short): \(cause)")
            }
        }
    }
}

extension NodeService {
    /// Waits until a session that wasn't dialed at this address has proved to be alive, or has ended. The node may have
    /// lost power and moved, in which case nothing has closed the old connection.
    fileprivate nonisolated func checkSession(
        with reference: NodeReference, in snapshot: NodeSnapshot, until deadline: ContinuousClock.Instant
    ) async throws(MessageError) {
        guard let peer = snapshot.peers.first(where: { $0.peer.publicKey == reference.publicKey })?.peer,
            peer.isInbound || peer.endpoint != reference.contact?.tcpEndpoint
        else { return }
        while .now < deadline, await awaitsAnswer(on: peer.connection, since: snapshot.takenAt) {
            do { try await Task.sleep(for: .milliseconds(5)) } catch { throw .cancelled }
        }
        // The end of the old session has started a backoff, which this clears.
        try? await addPeer(reference)
    }
}
