package import StarlingDevP2P

/// An instruction from a `PieceExchange` to its owner.
package enum PieceAction: Hashable, Sendable {
    /// Send Subscribe with the stripes that the peer should push.
    case subscribe(PieceChannel, stripes: PieceSet, to: ConnectionID)
    case unsubscribe(PieceChannel, to: [ConnectionID])
    case ping(UInt64, to: ConnectionID)
    case manifest(TopicMessageID, to: [ConnectionID])
    case piece(TopicMessageID, index: Int, hops: UInt8, to: ConnectionID)
    case have(TopicMessageID, PieceSet, to: [ConnectionID])
    case want(TopicMessageID, PieceSet, to: ConnectionID)
}
