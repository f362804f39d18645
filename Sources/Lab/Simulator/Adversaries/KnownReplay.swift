import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthNode
import StarlingEthWire
import StarlingGossip
package import StarlingPrimitives
package import StarlingSansIO
import StarlingTopics

/// Replays blocks that every node already has, with genuine headers and forged bodies.
///
/// It sends them as NewBlock, as compact blocks, and in responses. A node that skipped validation for a known header
/// would relay the forged body, and be penalized by its peers. With each manifest, it also replays earlier ones.
package struct KnownReplay: Behaviour {
    /// It sends every 250 ms.
    package var period: Duration? { .milliseconds(250) }

    /// The maximum depth of a replayed block below the head.
    private static let depth: UInt64 = 30
    private static let victims = 3
    private static let maxManifests: Int = 16

    /// The manifests to replay: the first ones that it relayed, which eventually expire, and the latest ones.
    private var manifests: [PieceManifest] = []
    private var forgery: Forgery
    private var random: NodeRandom

    package init(chain: EthConfiguration, random: NodeRandom) {
        self.random = random
        forgery = Forgery(chain.genesis.config, random: self.random.fork())
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        let back = UInt64.random(in: 0...Self.depth, using: &self.random)
        guard let block = node.block(behindHead: back) else { return [] }
        let sum = node.totalDifficulty(of: block)
        let falsehood = falsified(block)
        let byEth = node.peers(sharing: "eth").shuffled(using: &self.random).prefix(Self.victims)
        let byMesh = node.peers(sharing: "blocks").shuffled(using: &self.random).prefix(1)
        return byEth.map { $0.sendAction(.newBlock(falsehood, totalDifficulty: sum)) }
            + byMesh.map {
                $0.sendAction(
                    BlocksMessage.compactBlock(
                        CompactBlock(
                            falsehood, totalDifficulty: sum, nonce: self.random.next(),
                            prefilled: Array(falsehood.transactions.indices))))
            }
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if case .manifest(let manifest)? = outgoing.pieces {
            if !manifests.contains(manifest) { manifests.append(manifest) }
            if manifests.count > Self.maxManifests { manifests.remove(at: Self.maxManifests / 2) }
            return [outgoing.message] + manifests.map { outgoing.replaced(by: PiecesMessage.manifest($0)) }
        }
        guard case .blocks(let id, let list)? = outgoing.blocks, let blocks = try? list.decoded() else {
            return [outgoing.message]
        }
        let changed = blocks.map { GossipBlock(block: falsified($0.block), totalDifficulty: $0.totalDifficulty) }
        return [outgoing.replaced(by: BlocksMessage.blocks(requestID: id, EncodedList(changed)))]
    }

    private mutating func falsified(_ block: Block) -> Block {
        var body = block.body
        body.transactions = forgery.transactions(max(1, block.transactions.count))
        return Block(header: block.header, body: body)
    }
}
