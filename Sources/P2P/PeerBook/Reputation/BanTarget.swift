public import StarlingAdmission
import StarlingEthCrypto
import StarlingNodeRecord
public import StarlingPrimitives

/// The subject of an operator's ban.
public enum BanTarget: Hashable, Sendable, LosslessStringConvertible {
    case node(NodeID)
    case range(AddressRange)

    /// Parses a node ID, a public key, an enode URL, an ENR, an IP address or a CIDR range.
    public init?(_ text: String) {
        if let id = NodeID(hex: text) ?? (PublicKey(hex: text) ?? (try? NodeReference(text))?.publicKey)?.nodeID {
            self = .node(id)
        } else if let range = AddressRange(text) {
            self = .range(range.canonical)
        } else {
            return nil
        }
    }

    public var description: String {
        switch self {
        case .node(let id): id.hex
        case .range(let range): range.description
        }
    }

    func matches(_ id: NodeID?, at ip: IPAddress?) -> Bool {
        switch self {
        case .node(let banned): id == banned
        case .range(let range): ip.map { !$0.isUnspecified && range.contains($0) } ?? false
        }
    }

    func covers(_ other: BanTarget) -> Bool {
        if case (.range(let range), .range(let part)) = (self, other) { range.contains(part) } else { self == other }
    }
}
