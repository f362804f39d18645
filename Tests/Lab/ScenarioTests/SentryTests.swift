import Foundation
import StarlingAdmission
import StarlingBlocks
import StarlingDevP2P
import StarlingDiscovery
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingVirtualNetwork
import Testing

@Suite("Validators behind sentries")
struct SentryTests {
    private let simulation = Simulation(seed: 12, crypto: .plain, discovery: .both, links: LinkModel(regions: .world))

    /// Runs four QBFT validators. The other nodes take part in discovery, and support hole punching and relaying.
    private func start(
        nodes count: Int, history: UInt64? = nil,
        _ change: (Int, Network, inout NodeConfiguration) -> Void = { _, _, _ in }
    ) throws -> SentryPlan {
        let (network, plan) = (
            Network(nodes: count, signers: 4, isPublic: true), try SentryPlan(nodes: count, validators: 4)
        )
        var genesis = network.genesis
        QBFT.configure(&genesis, producers: network.keys.prefix(4).map(\.publicKey.address).sorted(), period: 2)
        for index in 0..<count {
            var configuration = try network.configuration(index, maxPeers: 50)
            configuration.chain.genesis = genesis
            if let history { (configuration.chain.history, configuration.chain.sync) = (history, .snap) }
            configuration.chain.consensus = try #require(
                QBFT(genesis: genesis, key: index < 4 ? network.keys[index] : nil))
            configuration.node.bootnodes = (4..<7).filter { $0 != index }.map { .contact(network.contact($0)) }
            configuration.node.reach = ReachOptions()
            configuration.node.reach?.relays = true
            configuration.node.privatePeers = plan.validators(behind: index).map { network.keys[$0].publicKey }
            if let sentries = plan.sentries(of: index) {
                configuration.node.hide(behind: sentries.map { .contact(network.contact($0)) })
            }
            change(index, network, &configuration.node)
            try simulation.add(configuration).eventLimit = 0
        }
        return plan
    }

    @Test func aValidatorMissesNoBlockWhenOneOfItsSentriesDies() throws {
        let plan = try start(nodes: 36)
        simulation.run(for: .seconds(60))
        let validators = simulation.nodes.prefix(4)
        #expect(validators.allSatisfy { $0.peerIDs.count == 2 })
        let first = validators[0].height + 1
        // A power cut, which closes no connection, at one sentry of each validator.
        for index in 0..<4 {
            let sentry = simulation.nodes[try #require(plan.sentries(of: index))[0]]
            simulation.setSide(1, of: sentry)
        }
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        simulation.run(for: .seconds(90))
        #expect(validators.allSatisfy { $0.peerIDs.count == 1 && $0.height >= first + 42 })
        // Each validator has proposed in each of its turns.
        let store = ChainStore(validators[0].store)
        let authors = try (first...first + 42).map { try #require(try store.header(number: $0)).beneficiary }
        #expect(Set(authors).count == 4 && zip(authors, authors.dropFirst(4)).allSatisfy { $0 == $1 })
    }

    /// The validators are misconfigured in every way that could make a sentry name them: they take part in discovery with their
    /// sentries, two are dialed by them, and two wait for introductions. The other nodes are spies, and ask for introductions.
    /// In the control, the validators are ordinary trusted peers.
    @Test(arguments: [true, false]) func sentriesNeverRevealAValidator(isPrivate: Bool) throws {
        let plan = try SentryPlan(nodes: 32, validators: 4)
        _ = try start(nodes: 32) { index, network, node in
            let hidden = plan.validators(behind: index)
            if let sentries = plan.sentries(of: index) {
                (node.reach, node.addresses.learned, node.discoveryEnabled) = (ReachOptions(), .all, true)
                if index < 2 { node.staticPeers = [] }
                node.bootnodes = sentries.map { .contact(network.contact($0)) }
                // A firewall that only the sentries pass, so that the validator doesn't reveal itself.
                var rules = AdmissionRules()
                rules.networks = sentries.compactMap { AddressRange("\(network.contact($0).ip)") }
                node.admission = AdmissionOptions(policy: rules)
            } else if hidden.isEmpty {
                node.staticPeers = (0..<4).map { validator in
                    var contact = network.contact(validator)
                    contact.ip = .v4(0x6000_0001)
                    return .contact(contact)
                }
            } else {
                node.staticPeers = hidden.filter { $0 < 2 }.map { .contact(network.contact($0)) }
                if !isPrivate { (node.trustedPeers, node.privatePeers) = (node.privatePeers, []) }
            }
        }
        let secrets = simulation.nodes.prefix(4).map(\.endpoint.ip)
        var leaks: Set<String> = []
        simulation.inputObserver = { node, input, _ in
            guard node.index >= 12, case .connection(_, let events) = input else { return }
            for case .message(let index, _, let payload) in events
            where secrets.contains(where: { Data(payload).range(of: Data([0x84] + $0.bytes)) != nil }) {
                leaks.insert(node.core.localHello.capabilities[index].name.name)
            }
        }
        // A spy that learns of an address by discovery pings it.
        simulation.observer = { node, effect, _ in
            if node.index >= 12, case .sendDatagram(_, let to) = effect, secrets.contains(to.ip) {
                leaks.insert("ping")
            }
        }
        defer { (simulation.observer, simulation.inputObserver) = (nil, nil) }
        simulation.run(for: .seconds(50))
        #expect(leaks == (isPrivate ? [] : ["ping", "reach", "blocks"]))
        #expect(simulation.nodes.allSatisfy { $0.height > 10 })
    }

    /// Validators start first, so they dial sentries that don't exist yet.
    @Test func aScenarioWithSentriesAndInvitationsPasses() throws {
        let scenario = try ScenarioFileTests.parse(
            "{ nodes: 8, seconds: 60, topology: 'sentries', sponsor_slots: 1, blocks: { signers: 2, period: 2 } }")
        #expect(try PlaybookTests.broken(scenario) == [])
    }

    @Test func aValidatorReconnectsSoonAfterALongOutageOfItsSentries() throws {
        _ = try start(nodes: 12)
        simulation.run(for: .seconds(10))
        let validator = simulation.nodes[0]
        for outage in [60, 72, 84] {
            simulation.setSide(1, of: validator)
            simulation.block(from: 1, to: 0)
            simulation.block(from: 0, to: 1)
            simulation.run(for: .seconds(outage))
            try #require(validator.peerIDs.isEmpty)
            simulation.setSide(0, of: validator)
            #expect(simulation.run(until: { _ in validator.peerIDs.count == 2 }, limit: .seconds(21)))
        }
    }

    @Test func aValidatorCatchesUpFromSentriesThatHavePrunedTheirHistory() throws {
        _ = try start(nodes: 12, history: 128)
        simulation.run(for: .seconds(30))
        let (validator, sentry) = (simulation.nodes[0], simulation.nodes[4])
        let stopped = validator.height
        simulation.crash(validator)
        try #require(
            simulation.run(until: { _ in sentry.chain.servedRange.earliest > stopped + 50 }, limit: .seconds(3600)))
        try simulation.restart(validator)
        let (store, address) = (ChainStore(sentry.store), validator.configuration.key.publicKey.address)
        let proposes = { (_: Simulation) in (try? store.head())?.header.beneficiary == address }
        #expect(simulation.run(until: proposes, limit: .seconds(180)))
        #expect(validator.peerIDs.count == 2 && simulation.nodes.allSatisfy { $0.offenceCount == 0 })
    }

    @Test func aFullSentryKeepsASlotForItsValidator() throws {
        _ = try start(nodes: 20) { index, _, node in if index >= 4 { node.maxPeers = 4 } }
        let validator = simulation.nodes[0]
        simulation.crash(validator)
        simulation.run(for: .seconds(60))
        try #require(simulation.run(until: { _ in simulation.nodes[4].peerIDs.count == 4 }, limit: .seconds(300)))
        try simulation.restart(validator)
        #expect(simulation.run(until: { _ in validator.peerIDs.count == 2 }, limit: .seconds(2)))
    }
}
