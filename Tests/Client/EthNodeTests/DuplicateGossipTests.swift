import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingEthNode

@Suite("A connection drops gossip that crosses its own") struct DuplicateGossipTests {
    private static func transaction(_ nonce: UInt64, isLegacy: Bool) throws -> Transaction {
        let key = try Stage.key(1)
        if isLegacy {
            return LegacyTransaction(nonce: nonce, gasPrice: 1, gasLimit: 21_000, to: Address())
                .signed(by: key, chainID: 1)
        }
        return DynamicFeeTransaction(
            chainID: 1, nonce: nonce, maxPriorityFeePerGas: 1, maxFeePerGas: 1, gasLimit: 21_000, to: Address()
        ).signed(by: key)
    }

    private static func message(_ transactions: [Transaction], isPush: Bool) -> EthMessage {
        isPush
            ? .transactions(EncodedList(transactions))
            : .newPooledTransactionHashes(TransactionAnnouncements(transactions.map { .init($0) }))
    }

    /// A node sends `sent`, and its peer then sends `answer`. Returns whether the node's connection passes that on.
    private func isDelivered(
        _ answer: EthMessage, after sent: EthMessage, delay: Duration = .zero, isKept: Bool = false
    ) throws -> Bool {
        let (first, second, now) = (try Stage.key(1), try Stage.key(2), Stage.start)
        let offered = try Stage(Forge.genesis()).node.localHello.capabilities
        let descriptor = try #require(offered.first { $0.name == EthVersion.eth69.name })
        let hello = LocalHello(clientID: "test", capabilities: [descriptor])
        var node = PeerConnection(
            initiatorTo: second.publicKey, identity: first, hello: hello, random: NodeRandom(seed: 1), now: now)
        var peer = PeerConnection(recipient: second, hello: hello, random: NodeRandom(seed: 2), now: now)
        for _ in 0..<3 {
            peer.receive(node.takeBytes()[...], now: now)
            node.receive(peer.takeBytes()[...], now: now)
        }
        #expect(node.takeEvents(now: now).count == 2, "identified and ready")
        var outbound = OutboundMessage(sent, version: .eth69, capability: 0)
        outbound.gossipKeys = sent.gossipKeys
        outbound.keepsDuplicates = isKept
        node.send([outbound], now: now)
        peer.send([OutboundMessage(answer, version: .eth69, capability: 0)], now: now)
        node.receive(peer.takeBytes()[...], now: now + delay)
        return !node.takeEvents(now: now + delay).isEmpty
    }

    @Test(arguments: [false, true]) func aNodeCanKeepDuplicates(isKept: Bool) throws {
        let message = Self.message([try Self.transaction(0, isLegacy: false)], isPush: false)
        #expect(try isDelivered(message, after: message, isKept: isKept) == isKept)
    }

    @Test(arguments: [false, true], [EthVersion.eth69, .eth72])
    func malformedMessagesAreNeverDropped(isPush: Bool, version: EthVersion) throws {
        let message = Self.message(try (0..<2).map { try Self.transaction($0, isLegacy: $0 == 0) }, isPush: isPush)
        var filter = DuplicateFilter(slotCounts: 512...512)
        filter.insert(message.gossipKeys, now: Stage.start)
        var writer = RLPWriter()
        message.encode(version: version.number, into: &writer)
        let valid = writer.bytes
        #expect(EthMessage.isDuplicate(id: message.id, payload: valid, version: version, in: filter))
        var variants = [valid + [0]] + valid.indices.map { Array(valid[..<$0]) }
        for bit in 0..<8 * valid.count {
            variants.append(valid)
            variants[variants.count - 1][bit / 8] ^= 1 << (bit % 8)
        }
        for payload in variants
        where EthMessage.isDuplicate(id: message.id, payload: payload, version: version, in: filter) {
            #expect(
                try EthMessage(id: message.id, payload: payload[...], version: version).gossipKeys == message.gossipKeys
            )
        }
    }

    @Test(arguments: [false, true], [false, true])
    func onlyRecentRepetitionsAreDropped(isPush: Bool, isLegacy: Bool) throws {
        let (known, new) = (try Self.transaction(0, isLegacy: isLegacy), try Self.transaction(1, isLegacy: isLegacy))
        let (sent, repeated) = (Self.message([known], isPush: !isPush), Self.message([known], isPush: isPush))
        #expect(try !isDelivered(repeated, after: sent))
        #expect(try isDelivered(repeated, after: sent, delay: .seconds(1)))
        #expect(try isDelivered(Self.message([known, new], isPush: isPush), after: sent))
        #expect(try isDelivered(.getPooledTransactions(requestID: 1, [known.hash]), after: sent))
    }
}
