import StarlingPrimitives

/// A protocol that can't check a node's key, so that only an admission policy's address ranges apply to it.
package enum UncheckedProtocol: Sendable {
    case localDiscovery, bitTorrent

    /// An address that nobody would list, because it is reserved (240.0.0.1).
    private static let strangerAddress: IPAddress = .v4(0xf000_0001)

    /// Returns why a node with this policy may not run the protocol: it would serve strangers whom the policy refuses, at any
    /// address. Nil if it may.
    package func refusal(under policy: (any AdmissionPolicy)?) -> String? {
        // Explicit ranges suffice even if they include every address.
        guard let policy, (policy as? AdmissionRules)?.networks == nil, policy.allows(Self.strangerAddress) else {
            return nil
        }
        let stranger: AdmissionRequest = .init(id: NodeID(), address: Self.strangerAddress, network: .zero, unixTime: 0)
        if case .admit = policy.decide(stranger) { return nil }
        let leak: String =
            switch self {
            case .localDiscovery:
                "local discovery (--lan) can't check admission, so any local host would learn of this node"
            case .bitTorrent:
                "BitTorrent can't check admission, so any host could get this network's blocks and addresses"
            }
        let remedy: String =
            policy is AdmissionRules
            ? "list the address ranges that you trust in --netrestrict (AdmissionRules.networks), or 0.0.0.0/0,::/0 for all"
            : "make the policy's allows(_:) accept only the addresses that you trust"
        return "\(leak); \(remedy)"
    }
}
