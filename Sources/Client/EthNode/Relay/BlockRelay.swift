import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingGossip
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// Propagates new blocks and announces the head: over `blocks/1` to peers that support it, and over `eth` to the others.
struct BlockRelay: Sendable {
    private var announcements: HeadAnnouncements

    /// - Parameters:
    ///   - head: the number of the head.
    ///   - period: seconds between blocks; nil or 0 if the chain has no period.
    init(head: UInt64, period: UInt64?, now: Instant) {
        announcements = HeadAnnouncements(head: head, period: period, now: now)
    }

    /// When the head is next reannounced.
    var deadline: Instant { announcements.deadline }

    /// The time since the head last changed.
    func age(now: Instant) -> Duration { announcements.age(now: now) }

    /// Whether the head has been unchanged for two block periods (at least 4 seconds, at most 5 minutes).
    func isStale(now: Instant) -> Bool { announcements.isStale(now: now) }

    /// Relays a block that was imported.
    ///
    /// - Parameters:
    ///   - peer: the peer that sent the block; nil if this node produced or downloaded it.
    ///   - isOwn: whether this node produced the block.
    ///   - heads: the source of the peers' heads.
    func publish(
        _ block: Block, totalDifficulty: UInt256, from peer: Peer?, isOwn: Bool = false, _ heads: BlockDownloader,
        _ node: inout ChainContext
    ) {
        node.withBlocks { $0.publish(block, totalDifficulty: totalDifficulty, isOwn: isOwn, &$1) }
        let lacking = node.pushReceivers.filter { heads.head(of: $0)?.hash != block.hash && $0 != peer }
        guard !lacking.isEmpty else { return }
        // Browser tabs follow only headers, and forward nothing.
        let tabs = lacking.filter(\.connection.isBrowser)
        let others = lacking.filter { !$0.connection.isBrowser }
        // No peer has this node's own block yet, so all get it in full. Otherwise only √n of the n peers do.
        let fanout = isOwn ? others.count : Int(Double(others.count).squareRoot().rounded(.up))
        let fitsMessage =
            block.approximateBytes <= BlockLimits.maxItemBytes && block.header.rlp.count <= EthLimits.maxHeaderBytes
        let wanted = fitsMessage ? fanout : 0
        let affordable = min(wanted, node.kernel.availableUploadBytes / max(1, block.approximateBytes))
        if affordable < wanted { node.emit(.heldBack) }
        node.send(.newBlock(block, totalDifficulty: totalDifficulty), to: Array(others.prefix(affordable)))
        node.send(.newBlockHashes([block.id]), to: others.dropFirst(affordable) + tabs)
    }

    /// Handles a new head, and sends BlockRangeUpdate if one is due (EIP-7642).
    mutating func headMoved(_ node: inout ChainContext) {
        let range = node.advertised.range
        if announcements.pollRangeUpdate(range.latest) {
            node.send(.blockRangeUpdate(range), to: node.hosts.eth.peers.filter { EthVersion(of: $0).hasBlockRange })
        }
        announcements.reset(period: node.configuration.period(after: node.head), now: node.now)
    }

    /// Announces the head to peers that may not know it, with the smallest message that each supports. It does no harm
    /// if they already have the block.
    func announceHead(to receivers: [Peer], _ node: inout ChainContext) {
        let head = node.head
        let ranged = receivers.filter {
            node.hosts.eth.peer($0.connection).map { EthVersion(of: $0).hasBlockRange } ?? false
        }
        node.send(.blockRangeUpdate(node.advertised.range), to: ranged)
        let others = receivers.filter { !ranged.contains($0) }
        // As in `publish`, peers with `blocks/1` get no `eth` block announcements.
        let gossiping = others.filter { node.hosts.blocks.peer($0.connection) != nil }
        if !gossiping.isEmpty { node.withBlocks { $0.announce(head.id, to: gossiping, &$1) } }
        let old = others.filter { $0.receivesPushedBlocks(from: node) }
        node.send(.newBlockHashes([head.id]), to: old)
    }

    /// Announces the head again if it has been the same for a while, to all peers that aren't known to have it: a message may have
    /// been lost.
    ///
    /// - Parameter isSilent: whether to skip this announcement and only schedule the next one.
    mutating func reannounceHead(isSilent: Bool, _ heads: BlockDownloader, _ node: inout ChainContext) {
        guard announcements.pollReannouncement(now: node.now), !isSilent else { return }
        let head = node.head
        guard head.number > 0 else { return }
        let behind = node.members.filter { peer in
            guard let theirs = heads.head(of: peer) else { return true }
            if let number = theirs.number { return theirs.hash != head.hash && number <= head.number }
            return theirs.hash != head.hash && theirs.totalDifficulty.map { $0 <= head.totalDifficulty } ?? true
        }
        announceHead(to: behind, &node)
    }
}
