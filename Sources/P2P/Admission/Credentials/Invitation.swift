public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// A chain of up to three signed links from a founder's key to a node's key.
///
/// A *founder* is a key that nodes are configured to trust (`AdmissionPolicy.founders`), and a *member* is a key that
/// holds an invitation. Keys are identified by their addresses.
public struct Invitation: Hashable, Sendable {
    /// One key's invitation of another.
    public struct Link: Hashable, Sendable {
        /// The signer.
        public let issuer: Address
        /// The invited key.
        public let invitee: Address
        /// The Unix time in seconds from which the link is invalid.
        public let expiry: UInt64
        /// The number of links that may follow: 0 if the invitee can't invite others.
        public let depth: UInt8
        let signature: Signature
    }

    /// The maximum `depth` of a founder's link.
    public static let maxDepth: UInt8 = 2

    /// The genesis hash of the network.
    public let network: Hash32
    /// The links, beginning with the founder's. Never empty.
    public private(set) var links: [Link] = []

    /// The signer of the first link.
    public var founder: Address { links[0].issuer }
    /// The *sponsor*: the key that the founder invited directly. It shares its peer slots (`Sponsor`) with all keys
    /// that it invites, directly or indirectly.
    public var sponsor: Address { links[0].invitee }
    /// The key that the last link invites.
    public var holder: Address { links[links.count - 1].invitee }
    /// The earliest expiry of the links.
    public var expiry: UInt64 { links.reduce(.max) { min($0, $1.expiry) } }

    /// Creates a founder's invitation.
    ///
    /// - Throws: `depthExceeded` if `depth` is above `maxDepth`.
    public init(
        of invitee: Address, network: Hash32, expiry: UInt64, depth: UInt8 = 0, by founder: PrivateKey
    ) throws(CredentialError) {
        self.network = network
        try sign(invitee, expiry: expiry, depth: depth, by: founder)
    }

    /// Returns this invitation with another link, which its holder signs.
    ///
    /// - Throws: `notHolder`; `depthExceeded` unless `depth` is below that of the last link.
    public func inviting(
        _ invitee: Address, expiry: UInt64, depth: UInt8 = 0, by holder: PrivateKey
    ) throws(CredentialError) -> Invitation {
        var longer: Invitation = self
        try longer.sign(invitee, expiry: expiry, depth: depth, by: holder)
        return longer
    }

    /// Decodes a list of links. Depths must decrease, so a fourth link fails before its signature is recovered.
    init(network: Hash32, links fields: inout RLPReader) throws(CredentialError) {
        self.network = network
        var list: RLPReader = try fields.list()
        repeat {
            var link: RLPReader = try list.list()
            let (invitee, expiry, depth): (Address, UInt64, UInt8) = try (link.address(), link.number(), link.number())
            try check(depth: depth)
            let (signature, issuer) = try link.signature(of: signingHash(invitee, expiry, depth))
            guard link.isAtEnd else { throw .malformed }
            try append(Link(issuer: issuer, invitee: invitee, expiry: expiry, depth: depth, signature: signature))
        } while !list.isAtEnd
    }

    func writeLinks(to writer: inout RLPWriter) {
        writer.list { list in
            for link in links {
                list.list { fields in
                    fields.write(link.invitee)
                    fields.write(link.expiry)
                    fields.write(link.depth)
                    fields.write(link.signature.bytes)
                }
            }
        }
    }

    private mutating func sign(
        _ invitee: Address, expiry: UInt64, depth: UInt8, by key: PrivateKey
    ) throws(CredentialError) {
        try check(depth: depth)
        let signature: Signature = key.sign(signingHash(invitee, expiry, depth))
        try append(
            Link(issuer: key.publicKey.address, invitee: invitee, expiry: expiry, depth: depth, signature: signature))
    }

    private func check(depth: UInt8) throws(CredentialError) {
        guard depth < links.last?.depth ?? Self.maxDepth + 1 else { throw .depthExceeded }
    }

    private mutating func append(_ link: Link) throws(CredentialError) {
        guard links.isEmpty || link.issuer == holder else { throw .notHolder }
        links.append(link)
    }

    private func signingHash(_ invitee: Address, _ expiry: UInt64, _ depth: UInt8) -> Hash32 {
        SignedObject.invitation.signingHash { fields in
            fields.write(network)
            fields.write(invitee)
            fields.write(expiry)
            fields.write(depth)
        }
    }
}
