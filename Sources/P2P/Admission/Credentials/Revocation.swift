public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// A signed, permanent withdrawal of a key's membership, and of all invitations that descend from that key.
///
/// A founder can revoke any key except a founder's. A member's revocation applies only to invitations that descend from that member.
public struct Revocation: Hashable, Sendable {
    /// The genesis hash of the network.
    public let network: Hash32
    /// The revoked key.
    public let subject: Address
    /// The signer.
    public let issuer: Address
    /// The signer's own invitation; nil for a founder. Its `Invitation.sponsor` determines the storage quota that the
    /// revocation counts against (`RevocationList`).
    public let authority: Invitation?
    private let signature: Signature

    /// Signs a founder's revocation.
    public init(of subject: Address, network: Hash32, by founder: PrivateKey) {
        self.init(subject, network, founder, authority: nil)
    }

    /// Signs a member's revocation.
    ///
    /// - Throws: `notHolder`; `depthExceeded` if the invitation doesn't allow inviting others.
    public init(of subject: Address, by member: PrivateKey, invitation: Invitation) throws(CredentialError) {
        self.init(subject, invitation.network, member, authority: invitation)
        try checkAuthority()
    }

    /// Decodes untrusted bytes.
    ///
    /// - Complexity: at most four signature recoveries.
    public init(encoded: [UInt8]) throws(CredentialError) {
        self = try SignedObject.decode(encoded) { (kind, fields) throws(CredentialError) in
            guard kind == .revocation else { throw .wrongKind }
            return try Revocation(fields: &fields)
        }
    }

    /// The bytes that nodes exchange.
    public var encoded: [UInt8] {
        SignedObject.revocation.encode { fields in
            fields.write(network)
            fields.write(subject)
            fields.write(signature.bytes)
            authority?.writeLinks(to: &fields)
        }
    }

    private init(_ subject: Address, _ network: Hash32, _ key: PrivateKey, authority: Invitation?) {
        (self.network, self.subject, issuer, self.authority) = (network, subject, key.publicKey.address, authority)
        signature = key.sign(Self.signingHash(network, subject))
    }

    private init(fields: inout RLPReader) throws(CredentialError) {
        (network, subject) = try (fields.hash(), fields.address())
        (signature, issuer) = try fields.signature(of: Self.signingHash(network, subject))
        authority = fields.isAtEnd ? nil : try Invitation(network: network, links: &fields)
        try checkAuthority()
    }

    private func checkAuthority() throws(CredentialError) {
        guard let authority else { return }
        guard authority.holder == issuer else { throw .notHolder }
        guard authority.links.last?.depth != 0 else { throw .depthExceeded }
    }

    private static func signingHash(_ network: Hash32, _ subject: Address) -> Hash32 {
        SignedObject.revocation.signingHash { fields in
            fields.write(network)
            fields.write(subject)
        }
    }
}
