package import Chain
package import DevP2P
import EthWire
package import Primitives
import SansIO

/// The part of the first release's `gossip/1` that is needed to receive blocks from its nodes. They receive this node's
/// blocks through NewBlock (docs/specs/blocks-1.md, "Earlier releases").
///
/// Such a peer pushes and announces its blocks to all subscribers. Only a block's hash, number and total difficulty are
/// used. The owner decides whether to `request` the whole block.
package struct EarlierGossip: Capability {
    package typealias Message = EarlierGossipMessage

    /// An announcement or a block from a peer.
    package enum Event: Sendable {
        /// The peer has this block; the total difficulty is its claim, if it makes one.
        case announced(BlockID, totalDifficulty: UInt256?, by: Peer)
        case block(WholeBlock, from: Peer)
    }

    package static let name = CapabilityName("gossip", version: 1)
    package static let limits = EthVersion.limits

    /// The request rate limit. The first release serves 16 requests per second, and penalizes more.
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
        // Mesh and topic messages are ignored, and so are requests: this node offers the peer nothing.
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
