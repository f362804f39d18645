package import StarlingDevP2P
import StarlingEthCrypto
package import StarlingPrimitives

/// Identifies a stream of payloads in `st.piece/1`: the blocks of one chain, or the messages of one topic.
package struct PieceChannel: Hashable, Sendable {
    /// The maximum number of channels that a peer may subscribe to.
    package static let maxCount: Int = 128

    package let hash: Hash32

    package init(hash: Hash32) { self.hash = hash }

    package init(topic: Topic) { hash = Keccak256.hash(Array("topic".utf8) + topic.bytes) }

    package init(genesis: Hash32) { hash = Keccak256.hash(Array("blocks".utf8) + genesis.bytes) }
}
