import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingStorage
import StarlingSync

// Dispatches the capabilities' events to the components that handle them.
extension EthNode {
    mutating func handle(_ event: ChainHosts.Event) {
        if case .eth(.message(let peer, let message)) = event { return handle(message, from: peer) }
        switch event {
        case .eth(let event): handle(event)
        case .blocks(let event): handle(event)
        case .snap(let event): sync.downloads.handle(event, now: node.now)
        case .txids(let event):
            transactions.gossip.received(event.message, from: event.peer, pool: transactions.pool, now: node.now)
        case .validators(let event): node.handle(event, transactions.pool)
        case .branches(let event): event.perform(&sync.downloads, transactions.pool, &node)
        // Engine events go to the application.
        case .consensus(let event): node.emit(ChainEvent(payload: event))
        }
    }

    private mutating func handle(_ event: SessionEvent) {
        switch event {
        case .joined(let peer, let status, let sentHead):
            intake.join(peer.connection, now: node.now)
            sync.downloads.peerJoined(peer, status, now: node.now)
            let hasBlockGossip = peer.acceptsPushedBlocks || node.hosts.blocks.peer(peer.connection) != nil
            if node.configuration.trust == nil, !hasBlockGossip { sync.downloads.blocks.poll(peer) }
            let head = sync.downloads.blocks.head(of: peer).map(ChainPosition.init)
            transactions.gossip.peerJoined(peer, head: head, pool: transactions.pool, now: node.now)
            // The head has changed since our Status was sent, and the peer has missed the announcement.
            if sentHead != chain.head.hash { relay.announceHead(to: [peer], &node) }
        case .left(let peer):
            sync.downloads.peerLeft(peer, now: node.now)
            transactions.peerLeft(peer, &node)
            intake.leave(peer.connection)
        case .message(let peer, let message): handle(message, from: peer)
        }
    }

    private mutating func handle(_ message: EthMessage, from peer: Peer) {
        switch message {
        case .transactions, .newPooledTransactionHashes, .getPooledTransactions, .pooledTransactions, .getCells, .cells:
            _ = transactions.gossip.received(message, from: peer, pool: transactions.pool, now: node.now)
        case .newBlock(let block, let totalDifficulty):
            receive(
                PushedBlock(content: .encoded(block), source: BlockSource(peer: peer, path: .eth)),
                totalDifficulty: totalDifficulty)
        case .newBlockHashes(let blocks):
            guard let newest = blocks.max(by: { $0.number < $1.number }) else { return }
            let head = PeerHead(hash: newest.hash, number: newest.number)
            headChanged(of: peer, to: head, isOnlyHash: true)
        case .blockRangeUpdate(let range):
            sync.downloads.rangeChanged(of: peer, to: range, now: node.now)
            transactions.gossip.headChanged(
                of: peer, to: sync.downloads.blocks.head(of: peer).map(ChainPosition.init), now: node.now)
        case .blockHeaders, .blockBodies, .receipts, .blockAccessLists:
            sync.downloads.received(message, from: peer, now: node.now)
        // The session responds to these itself, or refuses them.
        case .status, .getBlockHeaders, .getBlockBodies, .getReceipts, .getBlockAccessLists: break
        }
    }

    private mutating func handle(_ event: BlockGossip.Event) {
        switch event {
        // If the peer also shares `eth`, the head is announced later, when that session opens.
        case .blocksWanted(let peer):
            if node.hosts.eth.peer(peer.connection) == nil { relay.announceHead(to: [peer], &node) }
        case .contacts(let contacts, let peer): node.emit(.heard(contacts.map(NodeContact.init), from: peer.connection))
        case .assemble(let hash):
            intake.checkHeaders(of: hash, &node)
            node.withBlocks { [pool = transactions.pool] in $0.assemble(hash, from: pool, &$1) }
        case .announced(let hash, let number, let peer):
            headChanged(of: peer, to: PeerHead(hash: hash, number: number))
        case .block(let block, let totalDifficulty, let peer):
            receive(
                PushedBlock(content: .block(block), source: BlockSource(peer: peer, path: .gossip)),
                totalDifficulty: totalDifficulty)
        }
    }

    private mutating func headChanged(of peer: Peer, to head: PeerHead, isOnlyHash: Bool = false) {
        sync.downloads.headChanged(of: peer, to: head, isOnlyHash: isOnlyHash, now: node.now)
        transactions.gossip.headChanged(of: peer, to: ChainPosition(head), now: node.now)
    }

    /// The entry point for blocks that peers push, over any protocol.
    mutating func receive(_ block: PushedBlock, totalDifficulty: UInt256? = nil) {
        let peer = block.source.peer
        let number = block.header.number
        switch block.source.path {
        // The other protocols enforce their own rate limits.
        case .eth:
            guard intake.mayPush(peer, now: node.now) else {
                return node.report(.spam.detailed("too many unrequested blocks", in: "NewBlock"), by: peer)
            }
        case .gossip, .pieces:
            node.emit(.blockArrived(hash: block.hash, number: number, at: node.now, sealedHere: false))
        }
        if block.source.hasBlock {
            reportClockDifference(of: block.header, from: peer)
            headChanged(of: peer, to: PeerHead(hash: block.hash, number: number, totalDifficulty: totalDifficulty))
        }
        intake.received(block, chain, &node)
    }

    /// Estimates the local clock's offset from a new block's timestamp, and reports it to the kernel.
    private mutating func reportClockDifference(of header: Header, from peer: Peer) {
        guard header.number > chain.head.number, header.number <= chain.head.number &+ 64 else { return }
        let isVotedOn = node.rules.isFinalAtOnce || chain.tip.finality.finalized != nil
        let isPrompt = !isVotedOn && node.rules.isInTurn(header)
        guard let difference = blockClock.sample(header, isPrompt: isPrompt, unixTime: node.unixTime) else { return }
        // During a download, a new block may have waited behind large responses.
        guard difference >= .zero || !sync.downloads.blocks.isFetching else { return }
        node.emit(.clockDifference(peer.connection, difference))
    }
}
