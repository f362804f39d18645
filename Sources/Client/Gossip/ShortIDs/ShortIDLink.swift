import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The state of `st.txids/1` on one connection: the positions and acknowledgements in both directions.
struct ShortIDLink: Sendable {
    /// An ID from the peer whose transaction hadn't arrived.
    struct Unresolved: Sendable {
        let id: UInt64
        let position: UInt64
        /// When to request its expansion.
        let due: Instant
    }

    let peer: Peer
    /// The peer's salt; nil until it has arrived.
    var salt: ShortIDSalt?
    /// The transactions that were announced to the peer and that it may still ask to expand, oldest first.
    private var unacknowledged: Deque<Hash32> = []
    /// The position of the first of them.
    private var firstUnacknowledged: UInt64 = 0

    var unresolved: Deque<Unresolved> = []
    /// The position after the peer's last ID.
    var receivedEnd: UInt64 = 0
    private var lastAck: UInt64 = 0

    init(_ peer: Peer) { self.peer = peer }

    /// The number of IDs that may be sent now.
    var capacity: Int { salt == nil ? 0 : TxIDsMessage.window - unacknowledged.count }

    /// Whether the peer should get an acknowledgement even if no other message carries it.
    var isAckDue: Bool { ack - lastAck >= TxIDsMessage.window / 4 }

    private var ack: UInt64 { unresolved.first?.position ?? receivedEnd }

    /// Returns the acknowledgement for a message that is about to be sent.
    mutating func takeAck() -> UInt64 {
        lastAck = ack
        return lastAck
    }

    /// Returns the announcement of at most `capacity` transactions; nil without a salt.
    mutating func announce(_ hashes: [Hash32]) -> TxIDsMessage? {
        guard let salt else { return nil }
        let first: UInt64 = firstUnacknowledged + UInt64(unacknowledged.count)
        unacknowledged.append(contentsOf: hashes)
        return .newIDs(first: first, ack: takeAck(), hashes.map(salt.id))
    }

    /// Releases the transactions below `ack`, and returns those at `positions`.
    ///
    /// - Returns: nil if the peer has violated the protocol.
    mutating func acknowledged(_ ack: UInt64, expanding positions: [UInt64] = []) -> [Hash32]? {
        guard ack >= firstUnacknowledged, ack - firstUnacknowledged <= unacknowledged.count else { return nil }
        var hashes: [Hash32] = []
        var lowest: UInt64 = firstUnacknowledged
        for position in positions {
            guard position >= lowest, position < ack else { return nil }
            hashes.append(unacknowledged[Int(position - firstUnacknowledged)])
            lowest = position + 1
        }
        unacknowledged.removeFirst(Int(ack - firstUnacknowledged))
        firstUnacknowledged = ack
        return hashes
    }
}
