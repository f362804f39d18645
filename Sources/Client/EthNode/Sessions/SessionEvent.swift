import DevP2P
import EthWire
import Primitives

/// An event of an `eth` session.
enum SessionEvent: Sendable {
    /// Both Statuses are compatible, and the peer has a slot. `said` is the head in our Status; the head may have
    /// changed since.
    case joined(Peer, EthStatus, said: Hash32)
    case left(Peer)
    /// A message that needs more than the store for a response, or needs none.
    case message(Peer, EthMessage)
}
