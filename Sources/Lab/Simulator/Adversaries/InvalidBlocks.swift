package import StarlingDevP2P
import StarlingEthNode
import StarlingPrimitives
package import StarlingSansIO
import StarlingStorage
import StarlingTopics

/// Relays several copies of each block, each with another state root, so that the seal doesn't match. It follows
/// each manifest with forged pieces, before the true ones can arrive.
package struct InvalidBlocks: Behaviour {
    /// The number of false blocks for each true one.
    private static let copies: Int = 4
    private var random: NodeRandom

    package init(random: NodeRandom) {
        self.random = random
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        let message = outgoing.message
        if let pieces = outgoing.pieces {
            guard case .manifest(let manifest) = pieces else { return outgoing.isContent ? [] : [message] }
            let forged = manifest.pieces(of: random.bytes(manifest.layout.payloadBytes))
            return [message] + forged.map { outgoing.replaced(by: $0) }
        }
        let root = node.chain.status.head.stateRoot.bytes
        guard let rlp = message.rlp, rlp.count > 400, let at = Self.place(of: root, in: rlp) else { return [message] }
        return (0..<Self.copies).map { _ in
            var changed = rlp
            changed.replaceSubrange(at..<at + root.count, with: random.bytes(root.count))
            return OutboundMessage(capability: message.capability, id: message.id, compressing: changed)
        }
    }

    private static func place(of part: [UInt8], in whole: [UInt8]) -> Int? {
        (0...whole.count - part.count).first { whole[$0] == part[0] && whole[$0..<$0 + part.count].elementsEqual(part) }
    }
}
