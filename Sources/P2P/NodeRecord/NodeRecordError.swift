public import StarlingRLP

/// An error in decoding, parsing or verifying a node record.
public enum NodeRecordError: Error, Hashable, Sendable {
    /// The record exceeds `NodeRecord.maxByteCount`. Carries its size in bytes.
    case tooLarge(Int)
    /// The RLP doesn't have the structure of a record.
    case malformed(RLPError)
    /// A key without a value after it.
    case missingValue
    /// The keys are not in ascending order, or a key is duplicated.
    case unsortedKeys
    /// No `id` pair, or another identity scheme than "v4".
    case unknownIdentityScheme
    /// No `secp256k1` pair, or one that isn't a point on the curve.
    case invalidPublicKey
    /// The signature doesn't match the record's key, or has a high `s` value.
    case invalidSignature
    /// Text that doesn't begin with `enr:`.
    case missingPrefix
    /// Text that is not unpadded URL-safe base64.
    case invalidBase64
}

extension NodeRecordError: CustomStringConvertible {
    /// A user-facing description of the error.
    public var description: String {
        switch self {
        case .tooLarge(let count): "it has \(count) bytes, and at most \(NodeRecord.maxByteCount) are allowed"
        case .malformed(let error): "its content is not a node record: \(error)"
        case .missingValue: "its last key has no value"
        case .unsortedKeys: "its keys are not in ascending order, or one occurs twice"
        case .unknownIdentityScheme: "its identity scheme is not v4"
        case .invalidPublicKey: "it has no valid secp256k1 public key"
        case .invalidSignature: "its signature is not valid; it may have been modified or truncated"
        case .missingPrefix: "it must begin with enr:"
        case .invalidBase64: "enr: must be followed by URL-safe base64 without padding (letters, digits, - and _)"
        }
    }
}
