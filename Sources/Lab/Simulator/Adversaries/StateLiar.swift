package import StarlingDevP2P
import StarlingRLP
package import StarlingSansIO

/// Corrupts every `snap` response that it sends: it changes a byte of a field, truncates the message, or drops it.
package struct StateLiar: Behaviour {
    private var random: NodeRandom

    /// - Parameter random: the randomness of this node.
    package init(random: NodeRandom) { self.random = random }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        // The ids of responses are odd.
        guard outgoing.capability.name == "snap", outgoing.message.id % 2 == 1, var payload = outgoing.message.rlp
        else {
            return [outgoing.message]
        }
        var reader = RLPReader(payload)
        let fields = ((try? Self.fields(&reader)) ?? []).filter { !$0.isEmpty }
        switch Int.random(in: 0..<10, using: &random) {
        case 0: return []
        case 1: payload.removeLast(Int.random(in: 1...payload.count, using: &random))
        default:
            guard let field = fields.randomElement(using: &random) else { return [] }
            payload[Int.random(in: field, using: &random)] ^= UInt8.random(in: 1...255, using: &random)
        }
        let message = outgoing.message
        return [OutboundMessage(capability: message.capability, id: message.id, compressing: payload)]
    }

    /// The byte ranges of all RLP strings in a message.
    private static func fields(_ reader: inout RLPReader) throws(RLPError) -> [Range<Int>] {
        var fields: [Range<Int>] = []
        while let isList = reader.nextIsList {
            if isList {
                var list = try reader.readList()
                fields += try Self.fields(&list)
            } else {
                fields.append(try reader.readBytes().indices)
            }
        }
        return fields
    }
}
