import Primitives
import StarlingJSONRPC

/// What a node says about a payload (Engine API, `PayloadStatusV1`).
struct PayloadStatus: Hashable, Sendable {
    enum Status: String, Sendable {
        /// The block and all of its ancestors were executed here.
        case valid = "VALID"
        case invalid = "INVALID"
        /// Ancestors are missing, or the node can't execute the block.
        case syncing = "SYNCING"
        /// The block isn't on the canonical chain, its ancestors are known, and the node can't execute it.
        case accepted = "ACCEPTED"
    }

    let status: Status
    /// The latest ancestor that was executed here; nil if that isn't known.
    var latestValid: Hash32?
    /// Why the payload is invalid.
    var error: String?

    static let syncing = PayloadStatus(status: .syncing)
    static let accepted = PayloadStatus(status: .accepted)

    static func valid(_ hash: Hash32) -> PayloadStatus { PayloadStatus(status: .valid, latestValid: hash) }

    static func invalid(_ error: String, latestValid: Hash32? = nil) -> PayloadStatus {
        PayloadStatus(status: .invalid, latestValid: latestValid, error: error)
    }

    var json: JSON {
        [
            "status": .string(status.rawValue), "latestValidHash": .optional(latestValid) { .data($0) },
            "validationError": .optional(error) { .string($0) },
        ]
    }
}
