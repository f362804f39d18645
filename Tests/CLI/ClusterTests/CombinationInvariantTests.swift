import Chain
import Consensus
import DevP2P
import EthCrypto
import EthNode
import Execution
import Faults
import Gossip
import NodeCore
import Primitives
import SansIO
import Storage
import Testing

@testable import Commands
@testable import Scenarios
@testable import Simulator

/// Each test runs whole nodes that are misconfigured behind the checker's back. `CombinationPenaltyTests` has the penalties.
@Suite("Real nodes break the invariants of chaos")
struct CombinationInvariantTests {
    private func violated(
        _ features: String, seed: UInt64 = 1, _ change: @escaping (Int, inout ChainNodeConfiguration) -> Void
    ) throws -> [CombinationViolation.Invariant] {
        let run = try SimulatedCombination(
            Combination(seed: seed, features: features, onProcesses: false), printsLogs: false)
        run.adjustConfiguration = change
        return try run.run().map(\.invariant)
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
        #expect(found.contains(.agreement))
    }

    @Test func aChainThatExpectsNoBlocksStallsWithoutAnAlarm() throws {
        let found = try violated("qbft,star") { setQBFT("qbft@3", ["blockperiodseconds": 900], in: &$1, signs: $0 < 4) }
        #expect(found.contains(.progress) && found.contains(.missedAlarm))
    }

    @Test func aNodeWithoutPeersFallsBehindAndWarns() throws {
        let found = try violated("qbft,star") { if $0 == 4 { $1.node.staticPeers = [] } }
        #expect(found.contains(.following) && found.contains(.warnings))
    }

    @Test func aNewcomerWithoutPeersNeverSyncs() throws {
        #expect(try violated("qbft,star") { if $0 == 6 { $1.node.staticPeers = [] } }.contains(.newcomers))
    }

    @Test func validatorsThatRefuseAllSendersMineNothing() throws {
        let found = try violated("qbft,star") { if $0 < 4 { $1.chain.allowedSenders = [] } }
        #expect(found.contains(.inclusion) && found.contains(.falseAlarm))
    }

    @Test func aGatewayThatRefusesAllSendersEndsTheRun() throws {
        #expect(try violated("qbft,star") { $1.chain.allowedSenders = [] } == [.completion])
    }

    @Test func aVoterWithoutItsKeyCostsTheVoteAndItsRounds() throws {
        let found = try violated("qbft,star,votes,slow-execution") {
            if $0 == 1 { setQBFT("unused", [:], in: &$1, signs: false) }
        }
        #expect(found.contains(.votes) && found.contains(.rounds))
    }

    @Test func aFollowerThatStoresPaddingIsFound() throws {
        let found = try violated("qbft,star") { index, node in
            if index >= 4 { node.chain.consensus = PaddingFollower(rules: .init(base: node.chain.rules)) }
        }
        #expect(found.contains(.authenticity))
    }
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
