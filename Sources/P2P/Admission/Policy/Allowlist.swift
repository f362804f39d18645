import StarlingEthCrypto
public import StarlingNodeRecord
import StarlingPrimitives

/// The nodes that may be peers, by enode URL.
///
/// An entry with an IP address admits its key only at that address. One without a host, with a host name or with an
/// unspecified address (`0.0.0.0`) admits its key at any address. Ports are ignored, because the source port of an
/// inbound connection is arbitrary.
public struct Allowlist: Hashable, Sendable {
    /// The entries, in the order in which they were given.
    public let entries: [EnodeURL]
    /// The addresses of each key; nil stands for any address.
    private var addresses: [NodeID: [IPAddress?]] = [:]

    public init(_ entries: [EnodeURL]) {
        self.entries = entries
        for entry in entries {
            var address: IPAddress?
            if case .address(let ip)? = entry.host, !ip.isUnspecified { address = ip.withZone(0) }
            addresses[entry.publicKey.nodeID, default: []].append(address)
        }
    }

    /// The reason that the list doesn't admit a node; nil if it does.
    func refusal(of id: NodeID, at address: IPAddress?) -> String? {
        guard let listed = addresses[id] else { return "it is not on the allowlist" }
        guard !listed.contains(nil), !listed.contains(address?.withZone(0)) else { return nil }
        let places: String = listed.compactMap { $0?.description }.joined(separator: " and ")
        return "it is on the allowlist only at \(places)"
    }
}
