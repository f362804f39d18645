package import StarlingDevP2P

/// A change in the transfer of a payload, for the owner of its channel.
package struct PieceEvent: Sendable {
    package enum Owner: Hashable, Sendable {
        case topic(Topic)
        /// A host, by its index in the node's list. It receives the events as commands.
        case host(Int)
    }

    package enum Change: Sendable {
        /// A trusted manifest is being exchanged with these peers.
        case started(peers: [ConnectionID])
        /// All pieces have arrived. `peer` sent the last one, and isn't responsible for the content.
        case completed([UInt8], peer: Peer)
        /// The transfer expired or was evicted before all pieces had arrived.
        case failed
    }

    package let owner: Owner
    /// The payload's ID in `blocks/1` or `topics/2`, as claimed by the publisher.
    package let subject: TopicMessageID
    package let change: Change
}
