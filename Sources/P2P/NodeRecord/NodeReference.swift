public import StarlingPrimitives

/// A node as specified by an operator: an `enode://` URL with an address or a host name, or an `enr:` record.
public enum NodeReference: Sendable, Hashable, CustomStringConvertible {
    /// A node with an address.
    case contact(NodeContact)
    /// A node whose host is a name, which is looked up when the address is needed.
    case named(EnodeURL)

    /// Parses an `enode://` URL or an `enr:` record.
    ///
    /// - Throws: an error with a user-facing description.
    public init(_ text: some StringProtocol) throws(NodeReferenceError) {
        if text.lowercased().hasPrefix("enr:") {
            guard let record = try? NodeRecord(text: "enr:" + text.dropFirst(4)) else {
                throw NodeReferenceError("'\(text)' is not a valid node record; it may be truncated")
            }
            guard let contact = NodeContact(record) else {
                throw NodeReferenceError("the node record '\(text)' has no address")
            }
            self = .contact(contact)
            return
        }
        guard text.hasPrefix("enode://") else {
            throw NodeReferenceError("'\(text)' is not a node: it must begin with enode:// or enr:")
        }
        let url: EnodeURL
        do throws(EnodeURL.ParseError) {
            url = try EnodeURL(text)
        } catch {
            throw NodeReferenceError("'\(text)' is not a node: \(error)")
        }
        switch url.host {
        case .name: self = .named(url)
        case .address(let ip):
            self = .contact(NodeContact(publicKey: url.publicKey, ip: ip, udpPort: url.udpPort, tcpPort: url.tcpPort))
        case nil: throw NodeReferenceError("\(url) has no address: write enode://KEY@ADDRESS:PORT")
        }
    }

    /// Parses a list of nodes, separated by commas, spaces or line breaks, in quotes or not.
    ///
    /// - Throws: as `init`, for the first invalid node.
    public static func list(_ text: String) throws(NodeReferenceError) -> [NodeReference] {
        var nodes: [NodeReference] = []
        for item in text.split(whereSeparator: { ",\"'".contains($0) || $0.isWhitespace }) {
            nodes.append(try Self(item))
        }
        return nodes
    }

    /// The contact; nil for a host name.
    public var contact: NodeContact? {
        if case .contact(let contact) = self { contact } else { nil }
    }

    /// The URL whose host is a name; nil for an address.
    public var name: EnodeURL? {
        if case .named(let url) = self { url } else { nil }
    }

    /// The node's public key.
    public var publicKey: PublicKey {
        switch self {
        case .contact(let contact): contact.publicKey
        case .named(let url): url.publicKey
        }
    }

    /// Why this node can't be dialed; nil if it can.
    public var dialObstacle: String? {
        tcpPort == 0 ? "\(self) has TCP port 0: that node accepts no connections" : addressObstacle
    }

    /// Why discovery can't contact this node; nil if it can.
    public var discoveryObstacle: String? {
        udpPort == 0 ? "\(self) has UDP port 0: discovery can't contact that node" : addressObstacle
    }

    private var addressObstacle: String? {
        guard case .contact(let contact) = self, contact.ip.isUnspecified || contact.ip.isMulticast else { return nil }
        return "\(self) has the unusable address \(contact.ip)"
    }

    private var tcpPort: UInt16 {
        switch self {
        case .contact(let contact): contact.tcpPort
        case .named(let url): url.tcpPort
        }
    }

    private var udpPort: UInt16 {
        switch self {
        case .contact(let contact): contact.udpPort
        case .named(let url): url.udpPort
        }
    }

    /// The `enode://` URL.
    public var description: String {
        switch self {
        case .contact(let contact): contact.enode.description
        case .named(let url): url.description
        }
    }
}

/// An error in parsing a `NodeReference`.
public struct NodeReferenceError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A user-facing description, phrased as a sentence fragment.
    public let description: String

    init(_ description: String) { self.description = description }
}
