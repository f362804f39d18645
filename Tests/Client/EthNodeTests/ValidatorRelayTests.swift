import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@testable import StarlingQBFT

/// Besu's validators needn't be connected with each other: each passes on what it hears.
@Suite("A validator passes messages on")
struct ValidatorRelayTests {
    private var stage: Stage
    private let istanbul: Int
    private let topics: Int

    init() throws {
        var genesis = try Forge.genesis()
        QBFT.configure(&genesis, producers: try (0..<5).map { try Stage.key($0).publicKey.address }.sorted(), period: 1)
        let validator = try #require(QBFT(genesis: genesis, key: try Stage.key(0)))
        let chain = EthConfiguration(
            genesis: genesis, networkID: genesis.config.chainID, consensus: validator, executor: TransferExecutor())
        stage = try Stage(try Forge.genesis()) { $0.chain = chain }
        let names = stage.node.ethNode.descriptors.map(\.name)
        istanbul = try #require(names.firstIndex(of: QBFT.name))
        topics = names.count
    }

    private static func vote(by peer: Int, round: UInt64 = 0) throws -> QBFTMessage {
        QBFTMessage(Signed(Prepare(height: 1, round: round, digest: .zero), by: try Stage.key(peer)))
    }

    private mutating func say(_ message: QBFTMessage, by peer: Int) {
        let event = ConnectionEvent.message(capability: istanbul, id: message.id, payload: message.payload)
        stage.handle(.connection(Stage.connection(peer), [event]))
    }

    private func receivers(of message: QBFTMessage) -> [Int] {
        stage.sent.filter { $0.message.capability == istanbul && $0.message.rlp.map { $0 == message.payload } ?? false }
            .map(\.peer).sorted()
    }

    @Test("once, to the validators who may not have them, but neither to their author nor to whom they came from")
    mutating func passedOn() throws {
        for peer in 1...3 { try stage.join(peer, sharing: [Stage.eth69, istanbul]) }
        try stage.join(7, sharing: [Stage.eth69, istanbul])
        let (own, other) = (try Self.vote(by: 1), try Self.vote(by: 4))
        say(own, by: 1)
        #expect(receivers(of: own) == [2, 3])
        // The author is no peer.
        say(other, by: 2)
        #expect(receivers(of: other) == [1, 3])
        for peer in 1...3 { say(other, by: peer) }
        #expect(receivers(of: other) == [1, 3])
        let stranger = try Self.vote(by: 7)
        say(stranger, by: 7)
        #expect(receivers(of: stranger) == [])
    }

    @Test("not to those whom the author reaches by the topic")
    mutating func byTopic() throws {
        for peer in 1...2 { try stage.join(peer, sharing: [Stage.eth69, istanbul, topics]) }
        try stage.join(3, sharing: [Stage.eth69, istanbul])
        let vote = try Self.vote(by: 1)
        say(vote, by: 1)
        #expect(receivers(of: vote) == [3])
    }

    @Test("but not without an end, if one validator votes in ever new rounds")
    mutating func flood() throws {
        for peer in 1...2 { try stage.join(peer, sharing: [Stage.eth69, istanbul]) }
        let votes = try (1...600 as ClosedRange<UInt64>).map { try Self.vote(by: 1, round: $0 * 1_000) }
        for vote in votes { say(vote, by: 1) }
        #expect(votes.count { receivers(of: $0) == [2] } == VoteBounds.maxRounds + 1)
        // The others are still heard.
        let vote = try Self.vote(by: 2)
        say(vote, by: 2)
        #expect(receivers(of: vote) == [1])
    }
}
