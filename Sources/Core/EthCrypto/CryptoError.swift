/// An error caused by an invalid key or signature in external input.
public enum CryptoError: Error, Equatable, Sendable {
    /// Not 32 bytes, zero, or not below the order of the group.
    case invalidPrivateKey
    /// Not the coordinates of a point on secp256k1, or of the wrong length.
    case invalidPublicKey
    /// `r`, `s` or the recovery id is out of range, or no key could have made the signature.
    case invalidSignature
}

extension CryptoError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalidPrivateKey: "it is not a valid secp256k1 private key (64 hexadecimal digits)"
        case .invalidPublicKey: "it is not a valid secp256k1 public key"
        case .invalidSignature: "it is not a valid secp256k1 signature"
        }
    }
}
