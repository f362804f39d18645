import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives

/// An event of an `eth` session.
enum SessionEvent: Sendable {
    /// The peer's Status is compatible, and it has a slot. `sentHead` is the head in our Status, which may be outdated.
    case joined(Peer, EthStatus, sentHead: Hash32)
    case left(Peer)
    /// A message that the session doesn't serve from the store itself.
    case message(Peer, EthMessage)
}
