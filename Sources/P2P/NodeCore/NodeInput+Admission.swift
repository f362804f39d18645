public import DevP2P
public import StarlingAdmission

// These inputs are commands, because programs switch exhaustively over the cases of `NodeInput`. A node without
// `NodeConfiguration.admission` ignores them.
extension NodeInput {
    /// Replaces the admission policy, and disconnects the peers that the new one refuses.
    public static func setAdmissionPolicy(_ policy: any AdmissionPolicy) -> NodeInput {
        .command(AdmissionGate.name, AdmissionGate.Command.setPolicy(policy))
    }

    /// Submits a revocation, which the node stores and forwards to its peers.
    ///
    /// - Parameter receiver: gets the reason for a rejection, or nil.
    public static func revoke(
        _ revocation: Revocation, _ receiver: ReplyTo<RevocationError?> = ReplyTo { _ in }
    ) -> NodeInput {
        .command(AdmissionGate.name, AdmissionGate.Command.revoke(revocation, receiver))
    }
}
