public import StarlingAdmission
import StarlingDevP2P
import StarlingNodeCore
import Synchronization

extension NodeService {
    /// Replaces the admission policy, and disconnects the peers that the new one refuses.
    ///
    /// - Throws: `notRunning`; `noSuchCapability` if the node has no `NodeConfiguration.admission`; `node` if it uses
    ///   local discovery or BitTorrent, and the policy refuses strangers but doesn't restrict addresses.
    public func setAdmissionPolicy(_ policy: any AdmissionPolicy) throws(NodeServiceError) {
        try running(AdmissionGate.name).handle(.setAdmissionPolicy(checked(policy)))
        acceptor.policy.withLock { $0 = policy }
    }

    /// Stores a revocation and forwards it to the peers. Returns the reason if the node rejects it.
    ///
    /// - Throws: `notRunning`; `noSuchCapability`.
    public func revoke(_ revocation: Revocation) async throws(NodeServiceError) -> RevocationError? {
        let driver: NodeDriver = try running(AdmissionGate.name)
        return await withCheckedContinuation { continuation in
            driver.handle(.revoke(revocation, ReplyTo { continuation.resume(returning: $0) }))
        }
    }

    /// Returns a new policy, unless the node couldn't have started with it.
    private func checked(_ policy: any AdmissionPolicy) throws(NodeServiceError) -> any AdmissionPolicy {
        let used: [UncheckedProtocol] =
            (configuration.node.peerSources.localNetwork ? [.localDiscovery] : [])
            + (names.contains(.sockets) ? [.bitTorrent] : [])
        if let refusal = used.compactMap({ $0.refusal(under: policy) }).first { throw .node(.record(refusal)) }
        return policy
    }
}
