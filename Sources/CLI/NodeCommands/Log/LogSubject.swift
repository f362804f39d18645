import Logging
import StarlingDevP2P
import StarlingPrimitives
import StarlingStorage

/// The block and the peer that a line is about. The message abbreviates them; the JSON format also has them as fields.
struct LogSubject: Sendable {
    /// The subject's key in swift-log's metadata.
    static let key = "subject"

    var number: UInt64?
    var hash: Hash32?
    /// The peer's `id` in `admin_peers`.
    var peer: NodeID?

    static let none = LogSubject()
    static func block(_ number: UInt64, _ hash: Hash32? = nil) -> LogSubject { LogSubject(number: number, hash: hash) }
    static func block(_ head: ChainHead) -> LogSubject { block(head.number, head.hash) }
    static func peer(_ peer: Peer) -> LogSubject { LogSubject(peer: peer.id) }

    /// The metadata that attaches this subject to a line.
    var metadata: Logger.Metadata { [Self.key: .stringConvertible(self)] }
}

extension LogSubject: CustomStringConvertible {
    var description: String { "" }
}

extension Logger.Metadata {
    /// Removes the subject, which `LogFormat` writes in its own way.
    mutating func takeSubject() -> LogSubject {
        guard case .stringConvertible(let value as LogSubject)? = self[LogSubject.key] else { return .none }
        self[LogSubject.key] = nil
        return value
    }
}
