import StarlingBlocks
import StarlingDevP2P
import StarlingSansIO

/// An import of a session's blocks. It may outlive the session.
struct RunningImport: Sendable {
    let id: UInt64
    /// The peer whose headers it has, and that peer's session.
    let source: ConnectionID
    let session: UInt64
    let blocks: [BlockID]
    let bytes: Int
    let startedAt: Instant

    var count: Int { blocks.count }
    var lastNumber: UInt64 { blocks.last?.number ?? 0 }
}
