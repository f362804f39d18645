import DevP2P
import Logging
import Primitives
import Storage

/// The block and the peer that a line is about. Its message tells them to people, in short; in JSON they are fields.
struct LogSubject: Sendable {
    /// In the metadata of swift-log.
    static let key = "subject"

    var number: UInt64?
    var hash: Hash32?
    /// `id` in admin_peers.
    var peer: NodeID?

    static let none = LogSubject()
    static func block(_ number: UInt64, _ hash: Hash32? = nil) -> LogSubject { LogSubject(number: number, hash: hash) }
    static func block(_ head: ChainHead) -> LogSubject { block(head.number, head.hash) }
    static func peer(_ peer: Peer) -> LogSubject { LogSubject(peer: peer.id) }

    /// What a line is logged with.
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
