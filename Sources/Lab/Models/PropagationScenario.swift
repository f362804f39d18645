package import StarlingGossip
import StarlingSansIO
package import StarlingTopics
package import StarlingVirtualNetwork

/// The workload of a comparison: a network and the blocks produced in it. It is the same for every policy.
package struct PropagationScenario: Sendable {
    /// The number of nodes.
    package var nodes = 1_000
    /// The seed of all randomness.
    package var seed: UInt64 = 1
    /// The number of blocks.
    package var blocks = 10
    /// The interval between blocks.
    package var interval = Duration.seconds(12)
    /// The time before the first block, in which meshes form.
    package var warmUp = Duration.seconds(15)

    /// The size of a block on the wire, in bytes.
    package var blockBytes = 150_000
    /// The average size of a transaction, in bytes. A plain transfer with a fee cap takes some 120.
    package var transactionBytes = 150
    /// The probability with which a node's pool has a transaction of a block, independent for each node.
    package var poolShare = 0.98
    /// The share of the transactions missing from a pool that only the publisher (the block's producer) has. It knows
    /// which they are, and may prefill them.
    package var freshShare = 0.0

    /// The number of nodes that each node dials. On average a node has twice as many peers.
    package var dials = 12
    /// The maximum number of peers of a node; go-ethereum's default is 50.
    package var maxPeers = 50

    /// The time to validate a block before it is relayed whole: header, seal, body roots.
    package var validation = Duration.milliseconds(20)
    /// The time to execute a block before its hash is announced.
    package var execution = Duration.milliseconds(100)

    /// The properties of the network.
    package var links: LinkModel = {
        var links = LinkModel(regions: .world)
        links.lines = AccessLine.world
        return links
    }()
    /// Whether every message starts in TCP slow start, as it does by default on Linux after an idle period (RFC 5681,
    /// section 4.1). This slows large messages down.
    package var slowStart = false

    /// The form in which blocks are sent; nil for the default of the policy.
    package var form: BlockForm?
    /// The share of the peers outside the mesh that get announcements at each heartbeat, for gossipsub and `TopicMesh`;
    /// nil for the default of each.
    package var lazyShare: Double? {
        didSet {
            gossipSub.gossipFactor = lazyShare ?? GossipSubParameters().gossipFactor
            topicLimits.lazyShare = lazyShare ?? TopicLimits().lazyShare
        }
    }

    /// The parameters of `TopicMesh`.
    package var topicLimits = TopicLimits()
    /// The limits of `BlockGossip`.
    package var blockLimits = BlockGossipLimits()
    var gossipSub = GossipSubParameters()
    /// The share of `blocks/1` nodes that *pull*: they announce blocks when they relay them, and request announced ones
    /// at once (`TopicMesh.peerPulls`). The others relay over the mesh alone, as earlier releases do.
    package var pullShare = 1.0
    /// The fraction of the mesh nodes that have `st.piece/1`.
    package var piecesShare: Double = 1
    /// Whether the producer of `blocks/1` sends its block to all peers.
    var publishesToAll = true
    /// Whether compact blocks have repair symbols.
    var sendsRepair = true

    package init() {}

    /// Whether a node of `blocks/1` pulls.
    func pulls(_ node: Int) -> Bool { Double(mix(seed ^ mix(~UInt64(node))) >> 32) < pullShare * 0x1p32 }

    /// Whether a mesh node has `st.piece/1`.
    func hasPieces(_ node: Int) -> Bool { Double(mix(~seed ^ mix(UInt64(node))) >> 32) < piecesShare * 0x1p32 }

    /// Whether mesh nodes send blocks of this size in pieces. Compact blocks use a chain's threshold, and whole blocks
    /// a topic's.
    func usesPieces(_ form: BlockForm) -> Bool {
        guard piecesShare > 0 else { return false }
        return form == .compact
            ? blockBytes - BlockLoad.headerBytes >= BlockPayload.minTransactionBytes
            : (Topics2Capability.minPiecesBytes...PieceLayout.maxPayloadBytes).contains(blockBytes)
    }

    /// When a block is produced.
    func moment(of block: Int) -> Instant {
        Instant(nanoseconds: warmUp.nanoseconds + Int64(block) * interval.nanoseconds)
    }

    var load: BlockLoad {
        BlockLoad(
            blockBytes: blockBytes, transactionBytes: transactionBytes, poolShare: poolShare, freshShare: freshShare,
            seed: seed)
    }

    func graph() -> PeerGraph {
        var random = NodeRandom(seed: seed, stream: 0x6772_6170_68)
        return .random(nodes: nodes, dials: dials, maxPeers: maxPeers, random: &random)
    }

    /// The producers of the blocks: random nodes among the first `nodes`.
    func publishers(among nodes: Int) -> [Int] {
        var random = NodeRandom(seed: seed, stream: 0x7075_626c)
        return (0..<blocks).map { _ in Int.random(in: 0..<nodes, using: &random) }
    }
}
