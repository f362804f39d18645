package import StarlingDevP2P
import StarlingGossip
package import StarlingPrimitives
package import StarlingSansIO

/// Delays blocks by being the first to push each compact block, in a form that can't be reconstructed.
///
/// The header is genuine, but all transactions have the same short id, so the receiver's pool is of no use. When peers
/// request the transactions, it sends the genuine ones after `delay`, which keeps them waiting without a timeout.
package struct AmbiguousForms: Behaviour {
    /// It checks for due responses every 50 ms.
    package var period: Duration? { .milliseconds(50) }

    /// The delay of each response. It is well below the timeout, `BlockGossipLimits.transactionsTimeout`.
    private static let delay = Duration.milliseconds(550)
    /// The maximum number of delayed responses. Further ones are sent at once.
    private static let maxHeld = 4_096

    private struct Held {
        let message: OutboundMessage
        let connection: ConnectionID
        let due: Instant
    }

    private var held: [Held] = []

    package init() {}

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        switch outgoing.blocksID {
        case .compactBlock: return [ambiguous(outgoing)]
        case .blockTransactions where held.count < Self.maxHeld:
            held.append(
                Held(message: outgoing.message, connection: outgoing.connection, due: outgoing.now + Self.delay))
            return []
        default: return [outgoing.message]
        }
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        let due = held.filter { $0.due <= now }
        held.removeAll { $0.due <= now }
        return due.map { .message($0.message, to: $0.connection) }
    }

    /// The compact block with its first short id at every position.
    private func ambiguous(_ outgoing: OutgoingMessage) -> OutboundMessage {
        let message = outgoing.message
        guard case .compactBlock(let block)? = outgoing.blocks, var rlp = message.rlp, block.ids.count > 6,
            let start = (0...rlp.count - block.ids.count).first(where: { start in
                rlp[start] == block.ids.first && rlp[start..<start + block.ids.count].elementsEqual(block.ids)
            })
        else { return message }
        let first = block.ids.prefix(6)
        rlp.replaceSubrange(start..<start + block.ids.count, with: (0..<block.ids.count / 6).flatMap { _ in first })
        return OutboundMessage(capability: message.capability, id: message.id, compressing: rlp)
    }
}
