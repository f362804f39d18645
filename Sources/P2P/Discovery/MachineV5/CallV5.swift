import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// A request to a peer, until the last packet of its response.
struct CallV5: Sendable {
    enum Kind: Hashable, Sendable {
        case ping
        /// FINDNODE with these distances.
        case query(QueryKind, distances: [Int])
        /// TALKREQ, with the number that the caller has given it.
        case talk(ticket: UInt64)
    }

    let contact: NodeContact
    let kind: Kind
    let message: MessageV5
    /// Whether the peer is pinged only because it has contacted us.
    var isReturn = false
    /// The nonce of the packet that was sent last, which a WHOAREYOU packet echoes.
    var nonce: [UInt8] = []
    /// When that packet was sent.
    var sentAt: Instant = .distantFuture
    /// Whether a WHOAREYOU packet was answered for this request. A second one is ignored.
    var hasShakenHands = false
    /// The number of NODES packets to expect; 0 before the first one.
    var total = 0
    /// The number of NODES packets received.
    var received = 0
    /// The IDs of the nodes in those packets.
    var nodes: Set<NodeID> = []

    var peer: PeerV5 { PeerV5(contact) }

    var isPing: Bool { kind == .ping }

    var isForRecord: Bool { if case .query(.record, _) = kind { true } else { false } }
}
