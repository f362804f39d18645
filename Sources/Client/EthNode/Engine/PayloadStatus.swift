package import StarlingPrimitives

/// The result of validating a payload (Engine API, `PayloadStatusV1`).
package struct PayloadStatus: Hashable, Sendable {
    package enum Status: String, Sendable {
        /// The block and all of its ancestors were executed here.
        case valid = "VALID"
        case invalid = "INVALID"
        /// Ancestors are missing, or the node can't execute the block.
        case syncing = "SYNCING"
        /// The block isn't on the canonical chain, its ancestors are known, and the node can't execute it.
        case accepted = "ACCEPTED"
    }

    package let status: Status
    /// The `latestValidHash`: the payload itself if it is valid, otherwise its latest valid ancestor; nil if unknown.
    package var latestValid: Hash32?
    /// Why the payload is invalid.
    package var error: String?

    package static let syncing = PayloadStatus(status: .syncing)
    static let accepted = PayloadStatus(status: .accepted)

    static func valid(_ hash: Hash32) -> PayloadStatus { PayloadStatus(status: .valid, latestValid: hash) }

    package static func invalid(_ error: String, latestValid: Hash32? = nil) -> PayloadStatus {
        PayloadStatus(status: .invalid, latestValid: latestValid, error: error)
    }
}
