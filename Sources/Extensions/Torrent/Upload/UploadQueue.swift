import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The connections of all torrents that have requests queued. They take turns with the bytes that the node's upload
/// limits grant (`SocketEffect.requestUpload`).
///
/// A turn lasts to the end of a piece, within limits, because a peer can pass on only complete pieces.
struct UploadQueue: Sendable {
    /// No more blocks are read for a stream that has this many bytes unsent.
    static let maxUnsentBytes: Int = 256 << 10
    private static let turnTime: Duration = .milliseconds(500)

    /// The bytes that were granted and not yet spent.
    private(set) var credit: Int = 0
    private var isAwaitingGrant: Bool = false
    private var order: Deque<StreamID> = []
    private var members: Set<StreamID> = []
    private var turnEnd: Instant?

    /// The size of the message that carries a block.
    static func cost(of length: Int) -> Int { length + 13 }

    var first: StreamID? { order.first }

    mutating func add(_ stream: StreamID) { if members.insert(stream).inserted { order.append(stream) } }

    mutating func removeFirst() {
        members.remove(order.removeFirst())
        turnEnd = nil
    }

    /// Returns the effect that raises the credit to this size, unless a request is pending.
    mutating func request(upTo bytes: Int) -> SocketEffect? {
        defer { isAwaitingGrant = true }
        return isAwaitingGrant ? nil : .requestUpload(bytes: bytes - credit)
    }

    mutating func granted(_ bytes: Int) { (credit, isAwaitingGrant) = (credit + bytes, false) }

    /// Charges the first connection's batch, and ends its turn if that is over.
    mutating func spend(_ bytes: Int, endsPiece: Bool, now: Instant) {
        credit -= bytes
        turnEnd = turnEnd ?? now + Self.turnTime
        guard endsPiece || now >= turnEnd ?? now, let stream = first else { return }
        removeFirst()
        add(stream)
    }
}
