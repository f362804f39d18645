package import Chain
package import DevP2P
import EthWire
package import Primitives
import SansIO

/// `gossip/1`, by which nodes of the first release spread blocks: as much of it as is needed to get theirs. They take ours by
/// NewBlock (docs/specs/blocks-1.md, "Earlier releases").
///
/// The peer pushes and announces its blocks to whoever has subscribed. Only the name of a block is read from that; the owner
/// decides whether to `request` it, and it comes whole.
package struct EarlierGossip: Capability {
    package typealias Message = EarlierGossipMessage

    /// What the peers have.
    package enum Event: Sendable {
        /// The peer has this block; the total difficulty is its claim, if it makes one.
        case announced(BlockID, totalDifficulty: UInt256?, by: Peer)
        case block(WholeBlock, from: Peer)
    }

    package static let name = CapabilityName("gossip", version: 1)
    package static let limits = EthVersion.limits

    /// The first release answers 16 requests per second, and more is an offence there.
    private static let burst = 16.0
    private static let perSecond = 8.0

    private var allowances: [ConnectionID: TokenBucket] = [:]
    /// The blocks that were requested a moment ago. The same block may come from several peers.
    private var requested = RecentSet<Hash32>(capacity: 256, lifetime: .milliseconds(500))
    private var lastRequest: UInt64 = 0

    package init() {}

    package mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        allowances[peer.connection] = TokenBucket(burst: Self.burst, perSecond: Self.perSecond, now: node.now)
        node.send(.subscribe, to: peer)
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        allowances[peer.connection] = nil
    }

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message {
        case .announced(let blocks):
            guard let newest = blocks.max(by: { $0.number < $1.number }) else { return }
            node.emit(.announced(newest, totalDifficulty: nil, by: peer))
        case .pushed(let header, let totalDifficulty):
            let block = BlockID(number: header.number, hash: header.hash)
            node.emit(.announced(block, totalDifficulty: totalDifficulty, by: peer))
        case .blocks(_, let blocks): for block in blocks { node.emit(.block(block, from: peer)) }
        // The mesh and the topics of capabilities. This node sends nothing that the peer could ask for.
        case .subscribe, .getBlocks, .other: break
        }
    }

    /// Requests a block that a peer has announced, unless that has just been done.
    package mutating func request(_ hash: Hash32, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        requested.expire(node.now)
        guard !requested.contains(hash), allowances[peer.connection]?.take(now: node.now) == true else { return }
        requested.insert(hash, now: node.now)
        lastRequest &+= 1
        node.send(.getBlocks(requestID: lastRequest, [hash]), to: peer)
    }
}
