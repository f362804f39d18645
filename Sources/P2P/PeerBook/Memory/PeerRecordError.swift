package import RLP

/// Why a record can't be used.
package enum PeerRecordError: Error, Hashable, Sendable {
    /// Neither the kind nor the subject of the key is known.
    case unknownKey
    /// Longer than `PeerRecord.maxBytes`.
    case tooLarge(bytes: Int)
    /// Written by another version of the program.
    case otherVersion(UInt64)
    /// Not the RLP of its kind.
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
