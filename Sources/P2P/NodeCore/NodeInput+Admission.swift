public import DevP2P
public import StarlingAdmission

// A node without `NodeConfiguration.admission` ignores these inputs.
extension NodeInput {
    /// Replaces the admission policy, and disconnects the peers that the new one refuses.
    public static func setAdmissionPolicy(_ policy: any AdmissionPolicy) -> NodeInput {
        .kernel(.admission(.setPolicy(policy)))
    }

    /// Submits a revocation, which the node stores and forwards to its peers.
    ///
    /// - Parameter receiver: gets the reason for a rejection, or nil.
    public static func revoke(
        _ revocation: Revocation, _ receiver: ReplyTo<RevocationError?> = ReplyTo { _ in }
    ) -> NodeInput {
        .kernel(.admission(.revoke(revocation, receiver)))
    }
}
