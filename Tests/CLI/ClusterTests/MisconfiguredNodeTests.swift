import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingFaults
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingLab
@testable import StarlingLabCommands
@testable import StarlingScenarios
@testable import StarlingSimulator

/// Each test runs whole nodes that are misconfigured behind the checker's back. `PenaltyCheckTests` has the penalties.
@Suite("Real nodes break the checks of chaos")
struct MisconfiguredNodeTests {
    static func run(_ features: String) throws -> ScenarioRun {
        var scenario = try Combination(seed: 1, features: features, driver: .simulator).scenario()
        try scenario.chooseConsensus()
        scenario.prepareForSimulator(ExternalConsensus(socket: nil))
        return try ScenarioRun(scenario, seed: 1, crypto: .plain)
    }

    /// Returns the names of the failed checks and steps.
    private func violated(_ features: String, _ change: @escaping (Int, inout ChainNodeConfiguration) -> Void) throws
        -> [String]
    {
        let run = try Self.run(features)
        run.nodeOperator.adjustConfiguration = change
        try run.run()
        return run.report(realSeconds: 0).verdicts.filter { $0.outcome == .fails }.map(\.name)
    }

    private func setQBFT(_ name: String, _ section: ConfigSection, in node: inout ChainNodeConfiguration, signs: Bool) {
        var genesis = node.chain.genesis
        genesis.config.sections[name] = section
        if let engine = QBFT(genesis: genesis, key: signs ? node.node.key : nil) { node.chain.consensus = engine }
    }

    @Test func validatorsThatEachDecideAloneDisagree() throws {
        let found = try violated("qbft,star") { index, node in
            var section: ConfigSection = [:]
            section.others["validators"] = "[\"\(node.node.key.publicKey.address)\"]"
            setQBFT("qbft@1", section, in: &node, signs: index < 4)
        }
        #expect(found.contains("all chains agree"))
    }

    @Test func aChainThatExpectsNoBlocksStallsWithoutAnAlarm() throws {
        let found = try violated("qbft,star") { setQBFT("qbft@3", ["blockperiodseconds": 900], in: &$1, signs: $0 < 4) }
        #expect(found.contains(.progress) && found.contains(.health))
    }

    @Test func aNodeWithoutPeersFallsBehindAndWarns() throws {
        let found = try violated("qbft,star") { if $0 == 4 { $1.node.staticPeers = [] } }
        #expect(found.contains(.following) && found.contains(.warnings))
    }

    @Test func aNewcomerWithoutPeersNeverSyncs() throws {
        #expect(
            try violated("qbft,star") { if $0 == 6 { $1.node.staticPeers = [] } }.contains { $0.contains("synced(7)") })
    }

    @Test func validatorsThatRefuseAllSendersMineNothing() throws {
        let found = try violated("qbft,star") { if $0 < 4 { $1.chain.allowedSenders = [] } }
        #expect(found.contains("submit") && found.contains(.health))
    }

    @Test func aGatewayThatRefusesAllSendersEndsTheRun() throws {
        #expect(try violated("qbft,star") { $1.chain.allowedSenders = [] }.contains("submit"))
    }

    @Test func aVoterWithoutItsKeyCostsTheVoteAndItsRounds() throws {
        func found(_ features: String) throws -> [String] {
            try violated(features) { if $0 == 1 { setQBFT("unused", [:], in: &$1, signs: false) } }
        }
        #expect(try found("qbft,star,votes").contains { $0.hasPrefix("vote") })
        #expect(try found("qbft,star,slow-execution").contains(.rounds))
    }

    @Test func aFollowerThatStoresPaddingIsFound() throws {
        let found = try violated("qbft,star") { index, node in
            if index >= 4 { node.chain.consensus = PaddingFollower(rules: .init(base: node.chain.rules)) }
        }
        #expect(found.contains(.authenticity))
    }
}

extension [String] {
    fileprivate func contains(_ invariant: OperatorWatch.Invariant) -> Bool { contains(invariant.rawValue) }
}

/// Follows a QBFT chain, and adds unsigned bytes to each header instead of removing them.
private struct PaddingFollower: ConsensusDriver {
    typealias Message = NoMessages

    struct Rules: ConsensusRules {
        let base: any ConsensusRules

        func verify(_ header: Header, parent: ChainHead, chain: ChainStore, now: Instant) throws(ConsensusError)
            -> VerifiedHeader
        {
            try base.verify(header, parent: parent, chain: chain, now: now)
        }

        func author(of header: Header) -> Address { header.beneficiary }
        func strippingUnsignedBytes(from header: Header) -> Header { Tampering.padded(header, with: [1, 2, 3]) }
    }

    static let name = CapabilityName("padding", version: 1)

    let rules: Rules
    var chain = ChainPort()

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}
}
