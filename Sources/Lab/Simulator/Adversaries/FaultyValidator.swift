import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthCrypto
import StarlingEthWire
import StarlingGossip
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingTopics

/// A QBFT validator or Clique signer that signs unusual but well-formed messages, and sends them to only some peers.
///
/// With QBFT, its choices depend only on the seed, the height and the message type, so all receivers get the same
/// forgery.
package struct FaultyValidator: Behaviour {
    private typealias Vote = (step: Tampering.Step, payload: [UInt8])

    private let key: PrivateKey
    private let seed: UInt64
    /// The height of its last proposal. At that height it withholds its commit, so that the other validators must carry
    /// their prepared block into the next round.
    private var proposed: UInt64?
    /// The number of messages that it has forged or withheld.
    package private(set) var faultCount: Int = 0

    package init(key: PrivateKey, seed: UInt64) {
        self.key = key
        self.seed = seed
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if case .compactBlock(let compact) = outgoing.blocks, !compact.header.hashOmitsSeals {
            return equivocate(compact, outgoing, by: node)
        }
        if outgoing.capability.name == "istanbul", let payload = outgoing.message.rlp,
            let votes = forge(outgoing.message.id, payload, for: outgoing.connection, by: node)
        {
            return votes.flatMap { node.message("istanbul", id: $0.step.rawValue, $0.payload, on: outgoing.connection) }
        }
        guard case .topic(let number, .publish(let bytes, _)) = outgoing.topics, let id = bytes.dropFirst().first,
            let votes = forge(id, Array(bytes.dropFirst(2)), for: outgoing.connection, by: node)
        else { return [outgoing.message] }
        return votes.flatMap { step, payload -> [OutboundMessage] in
            // A larger payload would exceed the connection's flow control credit for topic messages.
            guard payload.count < 128 << 10 else {
                return node.message("istanbul", id: step.rawValue, payload, on: outgoing.connection)
            }
            let body = Topics2Message.Body.publish([0, step.rawValue] + payload, isValidated: true)
            return [outgoing.replaced(by: Topics2Message.topic(number, body))]
        }
    }

    /// Returns the replacements of a QBFT message; nil if it is another validator's.
    private mutating func forge(_ id: UInt8, _ payload: [UInt8], for connection: ConnectionID, by node: SimulatedNode)
        -> [Vote]?
    {
        guard let step = Tampering.Step(rawValue: id) else { return nil }
        let parts = step == .proposal || step == .roundChange ? Tampering.elements(of: payload) : [payload]
        guard let signed = parts.first, let content = Tampering.elements(of: signed).first,
            case var fields = Tampering.elements(of: content), fields.count >= 3, signed == sign(fields, as: step),
            let height = try? UInt64(rlp: fields[0]), let round = try? UInt64(rlp: fields[1])
        else { return nil }
        faultCount += 1
        var random = NodeRandom(seed: seed, stream: height << 8 | UInt64(id))
        let padding = Tampering.padding(&random)
        let form = random.next() % 4
        guard node.connectionIDs.randomElement(using: &random) != connection else { return [] }
        switch (step, form) {
        case (.proposal, _):
            proposed = height
            guard let digest = pad(proposal: &fields, round: round, with: padding, form: form) else { return nil }
            return [
                (step, Tampering.list([sign(fields, as: step)] + parts.dropFirst())),
                (.prepare, sign([fields[0], fields[1], digest.rlp], as: .prepare)),
            ]
        case (.prepare, _) where height == proposed, (.commit, _) where height == proposed: return []
        case (.roundChange, 0): fields[2] = Tampering.appending(padding, toList: fields[2])
        case (_, 1): fields.append(Tampering.string(padding))
        case (_, 2): fields[1] = (round + 1 << (random.next() % 31)).rlp
        default: break
        }
        let forged = sign(fields, as: step)
        return [(step, step == .roundChange ? Tampering.list([forged] + parts.dropFirst()) : forged)]
    }

    /// Pads a proposal, and returns its new digest. Depending on `form`, the padding poses as an access list or is
    /// appended to the extra data, whose vanity field may change too.
    private func pad(proposal fields: inout [[UInt8]], round: UInt64, with padding: [UInt8], form: UInt64) -> Hash32? {
        guard let block = try? Block(rlp: fields[2]), var extra = block.header.bft else { return nil }
        var header = block.header
        if form >= 2 {
            extra.vanity = Keccak256.hash(padding)
            header.extraData = extra.rlp
        }
        if form == 0 {
            fields.append(Tampering.string(padding))
        } else {
            header = Tampering.padded(header, with: padding)
        }
        fields[2] = Block(header: header, body: block.body).rlp
        return header.bftDigest(round: round)
    }

    private func sign(_ fields: [[UInt8]], as step: Tampering.Step) -> [UInt8] {
        let content = Tampering.list(fields)
        return Tampering.list([content, key.sign(Keccak256.hash(Tampering.list([[step.rawValue], content]))).rlp])
    }

    /// Replaces its Clique block for each peer: with none, with a sibling, or rarely with one whose extra data is too long.
    private mutating func equivocate(_ compact: CompactBlock, _ outgoing: OutgoingMessage, by node: SimulatedNode)
        -> [OutboundMessage]
    {
        var extra = Array(compact.header.extraData.dropLast(Signature.byteCount))
        guard let block = node.block(behindHead: 0), seal(compact.header, extra: extra) == block.header else {
            return [outgoing.message]
        }
        faultCount += 1
        var random = NodeRandom(seed: seed &+ outgoing.connection.rawValue, stream: block.number)
        let form = UInt8(random.next() % 12)
        guard form > 3 else { return [] }
        extra[0] ^= form % 3
        if form == 4 { extra += Tampering.padding(&random) }
        let sibling = Block(header: seal(block.header, extra: extra), body: block.body)
        return node.message(
            "eth", id: EthMessageID.newBlock.rawValue, Tampering.list([sibling.rlp, compact.totalDifficulty.rlp]),
            on: outgoing.connection)
    }

    private func seal(_ header: Header, extra: [UInt8]) -> Header {
        var header = header
        header.extraData = extra
        header.extraData += key.sign(header.hash).bytes
        return header
    }
}
