import DevP2P
import NodeCore
public import StarlingAdmission
import Synchronization

extension NodeService {
    /// Replaces the admission policy, and disconnects the peers that the new one refuses.
    ///
    /// - Throws: `notRunning`; `noSuchCapability` if the node has no `NodeConfiguration.admission`.
    public func setAdmissionPolicy(_ policy: any AdmissionPolicy) throws(NodeServiceError) {
        try running(AdmissionGate.name).handle(.setAdmissionPolicy(policy))
        acceptor.policy.withLock { $0 = policy }
    }

    /// Stores a revocation and forwards it to the peers. Returns the reason if the node rejects it.
    ///
    /// - Throws: as `setAdmissionPolicy`.
    public func revoke(_ revocation: Revocation) async throws(NodeServiceError) -> RevocationError? {
        try await ask(AdmissionGate.name) { KernelCommand.admission(.revoke(revocation, $0)) }
    }
}
