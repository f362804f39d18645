import StarlingRLP

/// A node's proof that it may join a permissioned network. A node presents it at the start of each session.
///
/// Invitations and vouchers name the node that they are for, so they need not be kept secret. Decoding checks their
/// structure and recovers the signers; an `AdmissionPolicy` decides whether to trust those (docs/specs/admission-1.md).
public enum Credential: Hashable, Sendable {
    /// A chain of signatures from a founder.
    case invitation(Invitation)
    /// An account's signature, backed by its stake.
    case voucher(StakeVoucher)
    /// Unverified bytes for a custom policy.
    case custom([UInt8])

    /// The maximum size of an encoded credential, in bytes. The longest invitation has about 330.
    public static let maxBytes: Int = 1024

    /// Decodes untrusted bytes.
    ///
    /// - Complexity: at most three signature recoveries.
    public init(encoded: [UInt8]) throws(CredentialError) {
        self = try SignedObject.decode(encoded) { (kind, fields) throws(CredentialError) in
            switch kind {
            case .custom: .custom(Array(try fields.field { (list) throws(RLPError) in try list.readBytes() }))
            case .invitation: .invitation(try Invitation(network: fields.hash(), links: &fields))
            case .voucher: .voucher(try StakeVoucher(fields: &fields))
            case .revocation: throw .wrongKind
            }
        }
    }

    /// The bytes that a node sends to its peers.
    public var encoded: [UInt8] {
        switch self {
        case .custom(let bytes): SignedObject.custom.encode { $0.write(bytes) }
        case .invitation(let invitation):
            SignedObject.invitation.encode { list in
                list.write(invitation.network)
                invitation.writeLinks(to: &list)
            }
        case .voucher(let voucher): SignedObject.voucher.encode(voucher.writeFields)
        }
    }
}

/// The reason that a credential or revocation can't be decoded or created.
public enum CredentialError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The encoding has this many bytes, which is more than `Credential.maxBytes`.
    case oversized(bytes: Int)
    /// The bytes don't have the structure of the format.
    case malformed
    /// The bytes are another kind of object, or an unknown one.
    case wrongKind
    /// A signature is invalid or not in canonical form.
    case badSignature
    /// A signer is not the holder of the invitation that it relies on.
    case notHolder
    /// The invitation doesn't allow its holder to invite others, or not with this depth.
    case depthExceeded

    public var description: String {
        switch self {
        case .oversized(let bytes): "it has \(bytes) bytes, and the limit is \(Credential.maxBytes)"
        case .malformed: "it is malformed"
        case .wrongKind: "it is a different kind of object"
        case .badSignature: "it has an invalid signature"
        case .notHolder: "it is signed by a key that doesn't hold the preceding invitation"
        case .depthExceeded: "it exceeds the depth that its inviter may grant"
        }
    }
}
