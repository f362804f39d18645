import StarlingBlocks
package import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingFaults
import StarlingGossip
package import StarlingPrimitives
import StarlingRLP
package import StarlingSansIO
import StarlingTopics

/// A node without a validator key that tampers with the messages that it relays.
///
/// It forwards them ahead of honest nodes, replays and withholds them, and alters the bytes that no signature covers.
package struct KeylessRelay: Behaviour {
    private static let maxPadding: Int = 32 << 10
    /// The order of secp256k1.
    private static let curveOrder: UInt256 = UInt256(
        bigEndian: Hash32(hex: "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141") ?? .zero)

    private var random: NodeRandom
    private var raced: RecentSet<Hash32> = .init(capacity: 4_096)
    /// Recent messages of the validators' topic.
    private var recorded: [[UInt8]] = []
    /// The number of raced blocks and vote floods.
    package private(set) var faultCount: Int = 0

    package init(seed: UInt64) { random = NodeRandom(seed: seed, stream: 0x7265_6c61) }

    package var period: Duration? { .seconds(11) }

    /// Forwards blocks and votes to all peers before it has checked them, to be ahead of the honest copies.
    package mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction] {
        if case .compactBlock(let compact) = incoming.blocks, raced.insert(compact.header.hash, now: incoming.now) {
            let header = Tampering.padded(compact.header, with: Tampering.padding(&random, upTo: Self.maxPadding))
            let rlp = Tampering.list([header.rlp] + Tampering.elements(of: incoming.payload).dropFirst())
            return broadcast("blocks", id: incoming.id, rlp, by: node)
        }
        guard incoming.capability == Topics2Capability.name,
            case .topic(_, .publish(let bytes, _)) = try? Topics2Message(
                id: incoming.id, payload: incoming.payload[...]),
            raced.insert(Keccak256.hash(bytes.dropFirst().prefix(512)), now: incoming.now)
        else { return [] }
        recorded = recorded.suffix(15) + [bytes]
        var altered = bytes
        switch random.next() % 4 {
        // The first byte is the rebroadcast step (`QBFT.validatorTopic`), so the copy poses as a later rebroadcast.
        case 0: altered[0] = UInt8(truncatingIfNeeded: random.next())
        case 1: altered += [0x80]
        default: break
        }
        return publish(altered, by: node)
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if case .blockHeaders(let id, let list) = outgoing.eth, var headers = try? list.decoded(),
            let last = headers.popLast()
        {
            headers.append(Tampering.padded(last, with: Tampering.padding(&random)))
            return [outgoing.replaced(by: EthMessage.blockHeaders(requestID: id, EncodedList(headers)))]
        }
        if case .compactBlock(let compact) = outgoing.blocks, let block = node.block(behindHead: 0),
            block.header == compact.header, let twin = Self.withOtherSeal(block)
        {
            return node.message(
                "eth", id: EthMessageID.newBlock.rawValue, Tampering.list([twin.rlp, compact.totalDifficulty.rlp]),
                on: outgoing.connection)
        }
        return outgoing.isContent && random.chance(0.2) ? [] : [outgoing.message]
    }

    /// Replays votes, and sends so many votes of a non-validator that its peers stop verifying its messages.
    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        let replayed = recorded.flatMap { publish($0, by: node) }
        guard let head = node.block(behindHead: 0), random.chance(0.5) else { return replayed }
        let content = Tampering.list([(head.number + 1).rlp, UInt64(0).rlp, head.hash.rlp])
        let vote = Tampering.list([content, PrivateKey.generate(using: &random).sign(head.hash).rlp])
        let flood = broadcast("istanbul", id: Tampering.Step.prepare.rawValue, vote, by: node)
        return replayed + repeatElement(flood, count: 300).joined()
    }

    private mutating func broadcast(_ capability: String, id: UInt8, _ rlp: [UInt8], by node: SimulatedNode)
        -> [AdversaryAction]
    {
        faultCount += 1
        return node.peers(sharing: capability).map {
            .message(OutboundMessage(capability: $0.place, id: id, compressing: rlp), to: $0.peer.connection)
        }
    }

    /// The validators' topic is the first subscription of every node.
    private func publish(_ bytes: [UInt8], by node: SimulatedNode) -> [AdversaryAction] {
        node.peers(sharing: "topics").map {
            $0.sendAction(Topics2Message.topic(0, .publish(bytes, isValidated: false)))
        }
    }

    /// Returns a Clique block with a malleated signature (s negated), which changes its hash but not its signer.
    private static func withOtherSeal(_ block: Block) -> Block? {
        var header = block.header
        guard !header.hashOmitsSeals, let seal = Signature(header.extraData.suffix(Signature.byteCount)) else {
            return nil
        }
        let other = Signature(
            r: seal.r, s: (curveOrder &- UInt256(bigEndian: seal.s)).bigEndian, recoveryID: seal.recoveryID ^ 1)
        header.extraData = header.extraData.dropLast(Signature.byteCount) + other.bytes
        return Block(header: header, body: block.body)
    }
}
