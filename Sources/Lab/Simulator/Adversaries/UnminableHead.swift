import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthNode
import StarlingEthWire
import StarlingGossip
package import StarlingPrimitives
package import StarlingSansIO

/// Sends blocks with forged seals, and tries to make its victims wait for a block that doesn't exist.
///
/// It sends a child of each new head immediately, siblings of the head, and children of old blocks, which are expensive
/// to check. It also claims to be far ahead. It appends a forged header to its header responses, and never delivers the
/// body: a node that has accepted the genuine headers could wait for that body, and seal nothing meanwhile.
package struct UnminableHead: Behaviour {
    /// It acts every 100 ms.
    package var period: Duration? { .milliseconds(100) }

    /// The number of peers that get a sibling block, or one on an old parent, at each call.
    private static let victims = 8
    private static let depth: UInt64 = 40
    /// How far ahead it claims to be: too far for the victim to wait for gossip.
    private static let lead: UInt64 = 20

    private var forgery: Forgery
    private var random: NodeRandom
    private var head = Hash32()
    /// The forged header on top of its head.
    private var next: Header?

    package init(chain: EthConfiguration, random: NodeRandom) {
        self.random = random
        forgery = Forgery(chain.genesis.config, random: self.random.fork())
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        guard let block = node.block(behindHead: 0) else { return [] }
        let sum = node.totalDifficulty(of: block)
        var deeds: [AdversaryAction] = []
        if block.hash != head {
            head = block.hash
            let header = forgery.header(after: block.header, hash: block.hash)
            var shown = header
            shown.transactionsRoot = forgery.hash()
            next = shown
            deeds += announce(header, sum &+ 2, node)
        }
        let back = UInt64.random(in: 1...Self.depth, using: &self.random)
        let parent = node.block(behindHead: back) ?? block
        for peer in node.peers(sharing: "eth").shuffled(using: &self.random).prefix(Self.victims) {
            let isSibling = Bool.random(using: &self.random)
            let header =
                isSibling
                ? forgery.sibling(of: block.header) : forgery.header(after: parent.header, hash: parent.hash)
            deeds.append(peer.sendAction(.newBlock(Self.empty(header), totalDifficulty: sum &+ 1)))
        }
        return deeds
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        switch outgoing.eth {
        case .status(var status)?:
            guard case .range(let range) = status.head else { return [outgoing.message] }
            status.head = .range(ahead(range.earliest, range.latest))
            return [outgoing.replaced(by: .status(status))]
        case .blockRangeUpdate(let range)?:
            return [outgoing.replaced(by: .blockRangeUpdate(ahead(range.earliest, range.latest)))]
        case .blockHeaders(let id, let list)?:
            guard let next, let headers = try? list.decoded(), headers.last?.hash == next.parentHash else {
                return [outgoing.message]
            }
            return [outgoing.replaced(by: .blockHeaders(requestID: id, EncodedList(headers + [next])))]
        // An empty response would make the peer ask others.
        case .blockBodies(_, let list)?: return list.isEmpty ? [] : [outgoing.message]
        default: return [outgoing.message]
        }
    }

    private mutating func ahead(_ earliest: UInt64, _ latest: UInt64) -> BlockRange {
        BlockRange(earliest: earliest, latest: latest &+ Self.lead, latestHash: forgery.hash())
    }

    /// Announces a block over all protocols that the peers share.
    private mutating func announce(_ header: Header, _ sum: UInt256, _ node: SimulatedNode) -> [AdversaryAction] {
        let block = Self.empty(header)
        let byEth = node.peers(sharing: "eth").flatMap { peer -> [AdversaryAction] in
            let pushed = peer.sendAction(.newBlock(block, totalDifficulty: sum))
            guard EthVersion(rawValue: peer.name.version)?.hasBlockRange == true else { return [pushed] }
            return [pushed, peer.sendAction(.blockRangeUpdate(ahead(0, header.number)))]
        }
        let compact = CompactBlock(block, totalDifficulty: sum, nonce: random.next())
        return byEth + node.peers(sharing: "blocks").map { $0.sendAction(BlocksMessage.compactBlock(compact)) }
    }

    private static func empty(_ header: Header) -> Block { Block(header: header, body: BlockBody()) }
}
