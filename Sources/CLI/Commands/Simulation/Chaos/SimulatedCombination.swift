import Chain
import Consensus
import DevP2P
import Discovery
import EthCrypto
import EthNode
import Execution
import Faults
import Files
import Gossip
import KeyValue
import Links
import NodeCore
import NodeRecord
import PeerBook
import Primitives
import Reach
import SansIO
import Scenarios
import Simulator
import StarlingAdmission
import Storage
import Synchronization

/// Drives a `CombinationRun` in the simulator. It is in this module because it needs `NodeLog`.
final class SimulatedCombination {
    private final class Refusals: Sendable {
        let texts: Mutex<[String]> = Mutex([])
    }

    /// Stands for a validator's file; nil while it doesn't exist.
    private final class Record: SignedHeightStore {
        let signed: Mutex<SignedHeight?> = Mutex(nil)

        func write(_ new: SignedHeight) { signed.withLock { $0 = new } }
    }

    private static let port: UInt16 = 30303

    private let network: CombinationNetwork
    let simulation: Simulation
    /// Changes a node's configuration without the knowledge of the invariant checks, to test them.
    var adjustConfiguration: (_ node: Int, inout ChainNodeConfiguration) -> Void = { _, _ in }
    private let printsLogs: Bool
    private let refusals: Refusals = .init()
    private var monitors: [Int: SimulatedMonitor] = [:]
    private var backups: [Int: any KeyValueReader] = [:]
    private let signedHeights: [Record]

    init(_ combination: Combination, printsLogs: Bool) throws {
        let slow = LinkModel(
            minimumDelay: .milliseconds(20), maximumDelay: .milliseconds(60),
            bytesPerSecond: CombinationNetwork.slowBandwidth)
        let fast = LinkModel(minimumDelay: .milliseconds(1), maximumDelay: .milliseconds(30))
        simulation = Simulation(
            seed: combination.seed, crypto: .plain, links: combination.features.contains(.slowLinks) ? slow : fast)
        network = try CombinationNetwork(combination, start: simulation.now.unixSeconds)
        self.printsLogs = printsLogs
        signedHeights = network.nodes.map { _ in Record() }
        simulation.tracesBytes = false
        simulation.eventObserver = { [unowned self] node, event in monitor(of: node).report(event, now: simulation.now)
        }
        simulation.lifeObserver = { [unowned self] node in monitors[node.index] = nil }
    }

    /// How much the run has observed.
    private(set) var extent: String = ""

    func run() throws -> [CombinationViolation] {
        try SharedHashes.current.withValue(SharedHashes()) { try runToEnd() }
    }

    private func runToEnd() throws -> [CombinationViolation] {
        var run = CombinationRun(network, onProcesses: false)
        var second = 0
        while !run.isOver {
            for action in run.step(sample(at: second), at: second) { try perform(action) }
            // Blocks are proposed on whole seconds. The offset lets faults strike in the middle of a round.
            simulation.run(for: .seconds(1) + .milliseconds(second == 0 ? network.combination.seed % 50 * 10 : 0))
            second += 1
        }
        extent = run.extent
        return run.violations
    }

    private func monitor(of node: SimulatedNode) -> SimulatedMonitor {
        let monitor = monitors[node.index] ?? SimulatedMonitor(node, isVerbose: printsLogs)
        monitors[node.index] = monitor
        return monitor
    }

    private func sample(at second: Int) -> CombinationSample {
        var sample = CombinationSample()
        sample.failures = refusals.texts.withLock { $0 }
        for node in simulation.nodes {
            sample.injected[node.index] =
                (node.behaviour as? FaultyValidator)?.faultCount ?? (node.behaviour as? KeylessRelay)?.faultCount
        }
        for node in simulation.nodes where node.isRunning {
            sample.readings[node.index] = monitor(of: node).read(now: simulation.now)
            for line in monitor(of: node).takeLines() {
                if line.isWarning { sample.warnings.append((node.index, line.text)) }
                guard printsLogs else { continue }
                OutputDescriptor.standardOutput.writeLine(
                    "\(second) s \(Roster.name(node.index)) \(line.isWarning ? "warning: " : "")\(line.text)")
            }
        }
        return sample
    }

    private func perform(_ action: CombinationRun.Action) throws {
        switch action {
        case .start(let index):
            let executor = SlowExecutor()
            let store = MemoryStore()
            try prepare(store, of: index)
            let node = try simulation.add(configuration(of: index, executor: executor), store: store)
            node.eventLimit = 0
            node.computeTime = { executor.elapsed }
        case .disrupt(let disruptions): try simulation.disrupt(disruptions)
        case .submit(let transaction, let mayBeRefused):
            let receiver = Submission.Receiver { [refusals] result in
                guard case .failure(let error)? = result, !mayBeRefused else { return }
                refusals.texts.withLock { $0.append("a transaction was refused: \(error)") }
            }
            simulation.handle(
                .chain(.submit(Submission(PooledTransaction(transaction), receiver))),
                at: simulation.nodes[network.gateway])
        case .vote(let node, let subject, let adds):
            let receiver = ReplyTo<Result<ConsensusValue, ConsensusCallError>> { [refusals] result in
                guard case .failure(let error) = result else { return }
                refusals.texts.withLock { $0.append("a vote was refused: \(error)") }
            }
            let call = ConsensusCall(network.voteMethod, [.data(subject), .bool(adds)], receiver)
            simulation.handle(.chain(.call(call)), at: simulation.nodes[node])
        case .setPeer(let node, let peer, let adds):
            guard adds else { return removeStaticPeer(contact(peer).id, of: simulation.nodes[node]) }
            simulation.handle(.addPeer(.contact(contact(peer))), at: simulation.nodes[node])
        case .setBan(let node, let peer, let bans):
            let target = BanTarget.node(contact(peer).id)
            simulation.handle(
                .kernel(.changeBans(bans ? .ban(target, nil) : .lift(target))), at: simulation.nodes[node])
        case .backUp(let node): backups[node] = try simulation.nodes[node].store.snapshot()
        case .restore(let node, let kind):
            let backup = kind == .emptyDirectory ? nil : backups[node]
            try simulation.nodes[node].store.restore(
                NodeCore.columns + EthConfiguration.columns, from: backup ?? MemoryStore().snapshot())
            if kind == .backupElsewhere { signedHeights[node].signed.withLock { $0 = nil } }
            try prepare(simulation.nodes[node].store, of: node, isRestored: backup != nil)
        case .resume(let node):
            simulation.handle(.chain(.resumeSigning(ReplyTo { _ in })), at: simulation.nodes[node])
        case .misbehave(let node):
            let seed = network.combination.seed
            let validator: (any Behaviour)? = network.nodes[node].validatorKey.map {
                FaultyValidator(key: $0, seed: seed)
            }
            simulation.setBehaviour(validator ?? KeylessRelay(seed: seed), of: simulation.nodes[node])
        }
    }

    /// Applies the `SigningRule` before a validator starts, as `SignedHeightFiles` does.
    private func prepare(_ store: any KeyValueStore, of node: Int, isRestored: Bool = false) throws {
        guard let key = network.nodes[node].validatorKey else { return }
        let chain = ChainStore(store)
        let genesis = try GenesisState.commit(network.genesis, into: chain, networkID: network.genesis.config.chainID)
        let head = SigningRule.Head(try chain.head()?.header ?? genesis.header)
        var rule = SigningRule(key: key.publicKey.address, isFinalAtOnce: network.has(.qbft), head: head)
        rule.isRestored = isRestored
        let copies = signedHeights[node].signed.withLock { $0.map { [SignedHeight.Copy($0, .writable)] } ?? [] }
        try rule.record(from: SigningRecord.read(from: store), copies, unixTime: simulation.now.unixSeconds)
            .write(to: store, and: signedHeights[node])
    }

    /// As `NodeService.removeStaticPeer`, which serves `admin_removePeer`.
    private func removeStaticPeer(_ id: NodeID, of node: SimulatedNode) {
        let isTrusted = node.core.isTrusted(id)
        simulation.handle(.removePeer(id), at: node)
        if isTrusted { simulation.handle(.trust(id, true), at: node) }
    }

    private func contact(_ index: Int) -> NodeContact {
        NodeContact(
            publicKey: network.nodes[index].key.publicKey, ip: Scenario.publicAddress(of: index), udpPort: Self.port,
            tcpPort: Self.port)
    }

    /// Returns the configuration that matches the node's command line in a run on real processes.
    private func configuration(of index: Int, executor: SlowExecutor) throws -> ChainNodeConfiguration {
        let planned = network.nodes[index]
        let plugin: any ConsensusPlugin.Type = network.has(.qbft) ? QBFT.self : Clique.self
        guard let consensus = plugin.init(genesis: network.genesis, key: planned.validatorKey) else {
            throw SetupError("\(plugin.title) refuses the genesis")
        }
        var configuration = ChainNodeConfiguration(
            key: planned.key, clientID: "starling/\(Roster.name(index))", genesis: network.genesis,
            networkID: network.genesis.config.chainID,
            consensus: consensus, executor: executor, advertisedIP: contact(index).ip, udpPort: Self.port,
            tcpPort: Self.port)
        let staticPeers: [NodeReference] = planned.staticPeers.map { .contact(contact($0)) }
        configuration.node.staticPeers = staticPeers
        configuration.node.bootnodes = planned.bootnodes.map { .contact(contact($0)) }
        configuration.node.discoveryEnabled = !planned.bootnodes.isEmpty
        configuration.node.privatePeers = planned.privatePeers.map { contact($0).publicKey }
        configuration.node.reach = ReachOptions()
        configuration.node.admission = try admission(of: index)
        if planned.isHidden { configuration.node.hide(behind: staticPeers) }
        if network.has(.uploadLimit), let limit = UploadLimit(bytesPerSecond: CombinationNetwork.uploadLimit) {
            configuration.node.uploadLimits = [limit]
        }
        configuration.chain.signedHeight = signedHeights[index]
        if network.has(.snapSync) { configuration.chain.sync = .snap }
        if network.has(.pruning) { configuration.chain.history = CombinationNetwork.history }
        adjustConfiguration(index, &configuration)
        return configuration
    }

    private func admission(of index: Int) throws -> AdmissionOptions? {
        var rules = AdmissionRules()
        if network.has(.allowlist) {
            rules.allowlist = Allowlist(network.nodes.indices.map { contact($0).enode })
            return AdmissionOptions(policy: rules)
        }
        guard network.has(.invitations) else { return nil }
        rules.founders = [network.founder.publicKey.address]
        var options = AdmissionOptions(policy: rules, credential: try network.credential(of: index))
        options.network = try network.genesisHash()
        return options
    }
}
