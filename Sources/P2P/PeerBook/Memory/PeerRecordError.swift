package import StarlingRLP

/// The reason that a stored record can't be decoded.
package enum PeerRecordError: Error, Hashable, Sendable {
    /// The key's kind or subject is invalid.
    case unknownKey
    /// Longer than `PeerRecord.maxBytes`.
    case tooLarge(bytes: Int)
    /// Written in another format version.
    case otherVersion(UInt64)
    /// The value isn't valid RLP for its kind.
    case malformed(RLPError)
}

extension PeerRecordError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .unknownKey: "its key is unknown"
        case .tooLarge(let bytes): "\(bytes) bytes, the maximum is \(PeerRecord.maxBytes)"
        case .otherVersion(let version): "version \(version), this program reads version \(PeerRecord.version)"
        case .malformed(let error): "malformed: \(error)"
        }
    }
}
