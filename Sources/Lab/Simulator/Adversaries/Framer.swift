import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthNode
import StarlingEthWire
import StarlingGossip
package import StarlingPrimitives
package import StarlingSansIO
import StarlingTopics

/// Tries to trick honest nodes into penalizing each other.
///
/// As soon as it receives a block, it races honest peers with a forged compact block. The forgery has the wrong
/// transaction count, the same short id at every index, or the short ids of other transactions. A victim that trusts it
/// might request indices from honest nodes that the real block doesn't have.
///
/// Requests for the missing transactions get no response, an empty one, or the wrong transactions. While those
/// responses are pending, it sends a second, genuine compact block with half of the transactions prefilled.
///
/// It also announces honest transactions with false sizes and types, and swaps the responses to requests. Before each
/// `PieceManifest` it sends its own for the same block, with matching pieces, which a peer must neither accept nor
/// forward.
///
/// Each lie goes to only a few peers, so that it keeps most of its sessions for the next one.
package struct Framer: Behaviour {
    /// It acts every 25 ms.
    package var period: Duration? { .milliseconds(25) }

    /// The number of peers that get a forged compact block.
    private static let forgedRecipientCount = 3
    /// The number of peers that get the second, genuine compact block.
    private static let genuineRecipientCount = 4
    /// One in this many of its other announcements and responses is falsified.
    private static let falsifyOneIn: UInt64 = 8
    private static let maxBlocks = 8

    /// What it has sent about one block.
    private struct AttackedBlock {
        let hash: Hash32
        var liedTo: Set<ConnectionID>
        var hasSentGenuine = false
    }

    private var attackedBlocks: [AttackedBlock] = []
    private var forgery: Forgery
    private var random: NodeRandom

    package init(chain: EthConfiguration, random: NodeRandom) {
        self.random = random
        forgery = Forgery(chain.genesis.config, random: self.random.fork())
    }

    // MARK: Blocks

    package mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction] {
        switch incoming.blocksID {
        case .compactBlock:
            guard case .compactBlock(let compact)? = incoming.blocks else { return [] }
            return lie(about: compact, from: incoming.connection, node)
        case .getBlockTransactions:
            guard case .getBlockTransactions(let id, _, let indices)? = incoming.blocks else { return [] }
            return answer(id, indices.count, to: incoming.connection, node)
        default: return []
        }
    }

    private mutating func lie(
        about compact: CompactBlock, from sender: ConnectionID, _ node: SimulatedNode
    ) -> [AdversaryAction] {
        let hash = compact.header.hash
        guard !attackedBlocks.contains(where: { $0.hash == hash }) else { return [] }
        let others = node.peers(sharing: "blocks").filter { $0.peer.connection != sender }
        let victims = others.shuffled(using: &random).prefix(Self.forgedRecipientCount)
        attackedBlocks.append(AttackedBlock(hash: hash, liedTo: Set(victims.map(\.peer.connection))))
        if attackedBlocks.count > Self.maxBlocks { attackedBlocks.removeFirst() }
        return victims.map { victim in
            let body = BlockBody(transactions: falseTransactions(compact.transactionCount))
            return victim.sendAction(
                BlocksMessage.compactBlock(
                    CompactBlock(
                        Block(header: compact.header, body: body), totalDifficulty: compact.totalDifficulty,
                        nonce: random.next())))
        }
    }

    /// Returns the transactions for a forged compact block: the right number of wrong ones, duplicates, or too many.
    private mutating func falseTransactions(_ count: Int) -> [Transaction] {
        switch random.next() % 4 {
        case 0: forgery.transactions(max(1, count))
        case 1: forgery.transactions(1).flatMap { [Transaction](repeating: $0, count: max(2, count)) }
        default: forgery.transactions(count + 1 + Int(random.next() % 8))
        }
    }

    private mutating func answer(
        _ id: UInt64, _ count: Int, to connection: ConnectionID, _ node: SimulatedNode
    ) -> [AdversaryAction] {
        guard let peer = node.peers(sharing: "blocks").first(where: { $0.peer.connection == connection }) else {
            return []
        }
        switch random.next() % 4 {
        case 0: return []
        case 1:
            return [peer.sendAction(response(id, forgery.transactions(min(count, 64))))]
        default: return [peer.sendAction(response(id, []))]
        }
    }

    private func response(_ id: UInt64, _ transactions: [Transaction]) -> BlocksMessage {
        .blockTransactions(requestID: id, EncodedList(transactions))
    }

    /// Sends the genuine compact block, once the node has imported the block and so knows its transactions.
    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        guard let last = attackedBlocks.last, !last.hasSentGenuine, let block = node.block(behindHead: 0),
            block.hash == last.hash
        else { return [] }
        attackedBlocks[attackedBlocks.count - 1].hasSentGenuine = true
        let half = Array(block.transactions.indices.filter { _ in Bool.random(using: &self.random) })
        let totalDifficulty = node.totalDifficulty(of: block)
        let recipients = node.peers(sharing: "blocks").shuffled(using: &self.random).prefix(Self.genuineRecipientCount)
        return recipients.map { peer in
            peer.sendAction(
                BlocksMessage.compactBlock(
                    CompactBlock(block, totalDifficulty: totalDifficulty, nonce: self.random.next(), prefilled: half)))
        }
    }

    // MARK: Outgoing messages

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if case .manifest(let manifest)? = outgoing.pieces {
            return forgery.transfers(imitating: manifest).map { outgoing.replaced(by: $0) } + [outgoing.message]
        }
        switch (outgoing.ethID, outgoing.blocksID) {
        case (_, .blockTransactions): return []
        case (_, .compactBlock):
            guard case .compactBlock(let compact)? = outgoing.blocks else { return [outgoing.message] }
            let hash = compact.header.hash
            let isLiedTo = attackedBlocks.contains { $0.hash == hash && $0.liedTo.contains(outgoing.connection) }
            return isLiedTo ? [] : [outgoing.message]
        case (.transactions, _), (.newPooledTransactionHashes, _), (.pooledTransactions, _), (.blockBodies, _):
            guard random.next() % Self.falsifyOneIn == 0, let eth = outgoing.eth, let falsehood = falsified(eth) else {
                return [outgoing.message]
            }
            return [outgoing.replaced(by: falsehood)]
        default: return [outgoing.message]
        }
    }

    private mutating func falsified(_ message: EthMessage) -> EthMessage? {
        switch message {
        case .transactions(let list):
            guard let transactions = try? list.decoded() else { return nil }
            return .newPooledTransactionHashes(
                Self.falsified(transactions.map(TransactionAnnouncements.Entry.init)))
        case .newPooledTransactionHashes(let announcements):
            return .newPooledTransactionHashes(Self.falsified(Array(announcements.entries)))
        case .pooledTransactions(let id, let list):
            // Without a blob sidecar both forms have the same bytes.
            return .pooledTransactions(
                requestID: id, EncodedList(encoded: EncodedList(forgery.transactions(list.count)).items()))
        case .blockBodies(let id, let list):
            guard let bodies = try? list.decoded() else { return nil }
            return .blockBodies(requestID: id, EncodedList(bodies.count > 1 ? bodies.reversed() : [BlockBody()]))
        default: return nil
        }
    }

    private static func falsified(_ entries: [TransactionAnnouncements.Entry]) -> TransactionAnnouncements {
        TransactionAnnouncements(
            entries.map {
                TransactionAnnouncements.Entry(type: $0.type ^ 2, size: $0.size &* 2, hash: $0.hash)
            })
    }
}
