import StarlingDevP2P
import StarlingPrimitives

/// A request to a peer for a block or parts of it.
struct BlockRequest: Sendable {
    enum Kind: Sendable {
        /// `count` transactions that are missing in the peer's own form of a block.
        case transactions(of: Hash32, count: Int)
        case whole(Hash32)
    }

    let kind: Kind
    let peer: Peer
}
