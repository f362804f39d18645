public import StarlingKeyValue
public import StarlingPrimitives

/// The settings of a node in a permissioned network (docs/guides/permissioning.md).
public struct AdmissionOptions: Sendable {
    /// Reads the stakes of accounts, all at the same final block. Returns nil if that block's state isn't available.
    ///
    /// It runs on a worker thread, once a second while a peer has a `StakeVoucher`.
    public typealias StakeSource = @Sendable (_ accounts: [Address], _ store: any KeyValueStore) -> [Address: UInt256]?

    /// The policy at startup. `NodeService.setAdmissionPolicy` replaces it.
    public var policy: any AdmissionPolicy
    /// The identity of the network in credentials: its genesis hash, or any agreed value for a network without a chain.
    public var network: Hash32
    /// This node's own credential.
    public var credential: Credential?
    /// The source of `AdmissionRequest.stake`, such as `FinalBalances.read`.
    public var stakes: StakeSource?

    public init(
        policy: any AdmissionPolicy, network: Hash32 = .zero, credential: Credential? = nil, stakes: StakeSource? = nil
    ) {
        (self.policy, self.network, self.credential, self.stakes) = (policy, network, credential, stakes)
    }
}
