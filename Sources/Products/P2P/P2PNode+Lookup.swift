public import StarlingMessaging
import StarlingNodeCore
import StarlingNodeRecord
public import StarlingPrimitives
import StarlingRuntime

extension P2PNode {
    /// How long one address is tried before the next one.
    private static let attemptTime: Duration = .seconds(10)
    private static let lookupInterval: Duration = .seconds(2)

    /// Finds a node through discovery, and connects to it as `connect(_:timeout:)` does for a URL.
    ///
    /// Both nodes must be in the same discovery network, through `P2PSettings.bootnodes` or an earlier `connect`. The
    /// handshake authenticates the ID, so a false address can only make the call fail.
    ///
    /// - Throws: `connectionFailed`.
    @discardableResult
    public func connect(_ id: NodeID, timeout: Duration = .seconds(30)) async throws(MessageError) -> RemotePeer {
        guard id != self.id else { throw .connectionFailed("\(id.short) is this node; pass the other node's ID") }
        let deadline = ContinuousClock.now + timeout.clampedTimeout
        let configuration = service.configuration.node
        var failure = MessageError.connectionFailed(
            configuration.discoveryEnabled
                ? "discovery didn't find \(id.short); check that it is running, and that both nodes share a bootnode or peer"
                : "can't look up \(id.short), because discovery is disabled; connect by URL")
        var nextLookup = ContinuousClock.now
        var failedAt: [Endpoint: ContinuousClock.Instant] = [:]
        repeat {
            let peer = try await waitForPeer(id, timeout: min(.milliseconds(50), deadline - .now))
            if peer == nil, .now >= nextLookup {
                try? await service.send(.findNode(id))
                nextLookup = .now + Self.lookupInterval
            }
            for contact in (try? await service.read { $0.knownContacts(of: id) }) ?? [] {
                let endpoint = Endpoint(ip: contact.ip, port: contact.tcpPort)
                guard .now < deadline, failedAt[endpoint].map({ .now - $0 > Self.lookupInterval }) ?? true else {
                    continue
                }
                do {
                    let time = min(deadline - .now, Self.attemptTime * configuration.timeoutScale)
                    return try await connect(to: .contact(contact), timeout: time)
                } catch {
                    guard case .connectionFailed = error else { throw error }
                    failure = error
                    failedAt[endpoint] = .now
                }
            }
            // A peer that has dialed this node may have no known address.
            if let peer { return peer }
        } while .now < deadline && configuration.discoveryEnabled
        throw failure
    }

    /// Returns the peer once its session is established, or nil after the timeout.
    func waitForPeer(_ id: NodeID, timeout: Duration) async throws(MessageError) -> RemotePeer? {
        do {
            return try await perform(.awaitPeer(id, timeout: timeout)).peers.first.map { RemotePeer($0, of: self) }
        } catch {
            guard case .timedOut = error else { throw error }
            return nil
        }
    }
}
