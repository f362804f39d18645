/// The reason why a DHT operation has failed.
public enum DHTError: Error, Hashable, Sendable, CustomStringConvertible {
    /// No DHT node has responded, or no IPv4 bootstrap node is configured.
    case noResponse
    /// The bencoded value has more than 1,000 bytes.
    case valueTooLarge(bytes: Int)
    /// The salt has more than 64 bytes.
    case saltTooLarge(bytes: Int)
    /// The value isn't valid bencoding, its sequence number is negative, or its signature is wrong.
    case invalidValue
    /// The network has a different value with this sequence number, which is at least that of the new value, or isn't the
    /// one that a compare-and-swap expected.
    case conflict(sequence: Int64)
    /// Nodes have responded, but none has stored the record. The code is a KRPC error code (BEP 5 and 44).
    case refused(code: Int)
    /// The limit on pending operations, published keys or bootstrap nodes is reached.
    case limitReached(Int)
    /// The node has stopped, or its UDP port couldn't be opened.
    case notRunning

    /// The cause and the remedy.
    public var description: String {
        switch self {
        case .noResponse: "no DHT node responded; check the IPv4 bootstrap addresses, and that UDP isn't blocked"
        case .valueTooLarge(let bytes):
            "the bencoded value has \(bytes) bytes, above the limit of \(DHTItem.maxValueBytes); store its hash instead"
        case .saltTooLarge(let bytes):
            "the salt has \(bytes) bytes, above the limit of \(DHTItem.maxSaltBytes); use a shorter one"
        case .invalidValue: "the value has invalid bencoding, a negative sequence number or a wrong signature"
        case .conflict(let sequence):
            "the DHT has another value with sequence number \(sequence); get it, and publish with a higher number"
        case .refused(let code): "the nearest DHT nodes refused the record with error \(code); try again later"
        case .limitReached(let limit):
            "the DHT node is at its limit of \(limit) pending operations, published keys or bootstrap nodes; use fewer"
        case .notRunning: "the DHT node has stopped, or its UDP port couldn't be opened"
        }
    }
}
