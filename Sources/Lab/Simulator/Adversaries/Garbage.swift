package import StarlingDevP2P
import StarlingNodeCore
package import StarlingPrimitives
package import StarlingSansIO
import StarlingTopics

/// Sends messages of random bytes under every id, and occasionally bytes that are no valid frame. It follows each
/// manifest with well-formed messages whose indices, bitmaps and lengths don't fit the transfer.
package struct Garbage: Behaviour {
    /// It sends every second.
    package var period: Duration? { .seconds(1) }

    package init() {}

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        guard case .manifest(let manifest)? = outgoing.pieces else { return [outgoing.message] }
        let all = PieceSet(first: PieceSet.capacity)
        // The empty piece comes last, because it ends the session.
        let nonsense: [PiecesMessage] = [
            .have(manifest.id, all), .want(manifest.id, all), .piece(.zero, index: 0, hops: 0, [0]),
            .piece(manifest.id, index: PieceSet.capacity - 1, hops: .max, [0]),
            .piece(manifest.id, index: 0, hops: 0, []),
        ]
        return [outgoing.message] + nonsense.map { outgoing.replaced(by: $0) }
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        let capabilities = node.core.localHello.capabilities
        return node.connectionIDs.map { connection in
            guard Int.random(in: 0..<4, using: &random) > 0 else {
                return .bytes(random.bytes(Int.random(in: 1...2000, using: &random)), to: connection)
            }
            let place = Int.random(in: 0..<capabilities.count, using: &random)
            let id = UInt8.random(in: 0..<max(1, capabilities[place].messageCount), using: &random)
            let payload = random.bytes(Int.random(in: 0...2000, using: &random))
            return .message(OutboundMessage(capability: place, id: id, compressing: payload), to: connection)
        }
    }
}
