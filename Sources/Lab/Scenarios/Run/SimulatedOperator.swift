import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingFaults
import StarlingKeyValue
import StarlingLab
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Synchronization

/// Acts as the operator of the simulated nodes: it configures and reads them, and performs the node actions of steps.
final class SimulatedOperator {
    /// Nodes may reply on other threads.
    private final class Results: Sendable {
        let list: Mutex<[(id: Int, refusal: String?)]> = Mutex([])

        func add(_ id: Int, _ refusal: String?) { list.withLock { $0.append((id, refusal)) } }
    }

    /// Stands for a validator's file; nil while it doesn't exist.
    private final class Record: SignedHeightStore {
        let signed: Mutex<SignedHeight?> = Mutex(nil)

        func write(_ new: SignedHeight) { signed.withLock { $0 = new } }
    }

    /// Changes a node's configuration without the knowledge of the checks, to test them.
    var adjustConfiguration: (_ node: Int, inout ChainNodeConfiguration) -> Void = { _, _ in }
    private let network: ScenarioNetwork
    private let simulation: Simulation
    private let transactions: Ledger
    /// Each node's head at its last reading.
    private var inspectedHeights: [Int: UInt64] = [:]
    private let indices: [NodeID: Int]
    private let addresses: [Address?]
    private let results: Results = .init()
    private var executors: [Int: SlowExecutor] = [:]
    private var records: [Int: Record] = [:]
    private var backups: [Int: any KeyValueReader] = [:]
    private var logs: [Int: any SimulatedLog] = [:]
    /// The transactions of steps, by the node that has them in its journal, and the nodes that must reload theirs.
    private var journals: [Int: [PooledTransaction]] = [:]
    private var restarted: Set<Int> = []

    init(_ network: ScenarioNetwork, _ simulation: Simulation, transactions: Ledger) {
        self.network = network
        self.simulation = simulation
        self.transactions = transactions
        indices = Dictionary(network.keys.enumerated().map { ($1.publicKey.nodeID, $0) }) { first, _ in first }
        addresses = network.validatorKeys.map { $0?.publicKey.address }
    }

    private var scenario: Scenario { network.scenario }

    func index(of id: NodeID) -> Int? { indices[id] }

    // MARK: Starting

    /// - Parameter options: nil for those of the file.
    func configuration(_ index: Int, options: MemberOptions? = nil) -> ChainNodeConfiguration {
        // Only playbooks with steps pay for virtual execution time and for recording signed heights.
        if !scenario.steps.isEmpty, executors[index] == nil {
            executors[index] = SlowExecutor()
            if addresses[index] != nil, !scenario.isProofOfStake { records[index] = Record() }
        }
        let plain: any BlockExecutor = scenario.simulatedFork ?? .london > .london ? EVMExecutor() : TransferExecutor()
        let executor = ObservedExecutor(executor: executors[index] ?? plain, ledger: transactions, node: index)
        var configuration = network.configuration(index, executor: executor, options: options)
        configuration.chain.signedHeight = records[index]
        adjustConfiguration(index, &configuration)
        return configuration
    }

    /// Adds and starts the next node.
    func add(_ configuration: ChainNodeConfiguration, on disk: SimulatedDisk) throws -> SimulatedNode {
        try prepare(disk, of: simulation.nodes.count, configuration.chain.rules, isRestored: false)
        let node = try simulation.add(configuration, store: disk)
        node.eventLimit = 0
        node.computeTime = executors[node.index].map { executor in { executor.elapsed } }
        return node
    }

    /// Applies the `SigningRule` before a validator starts, as `SignedHeightFiles` does.
    private func prepare(_ store: any KeyValueStore, of node: Int, _ rules: any ConsensusRules, isRestored: Bool) throws
    {
        guard let record = records[node], let address = addresses[node] else { return }
        let chain = ChainStore(store)
        try GenesisState.commit(network.genesis, into: chain, networkID: ScenarioNetwork.chainID)
        var rule = try SigningRule(key: address, rules, chain)
        rule.isRestored = isRestored
        let copies = record.signed.withLock { $0.map { [SignedHeight.Copy($0, .writable)] } ?? [] }
        try rule.record(from: SigningRecord.read(from: store), copies, unixTime: simulation.unixTime.unixSeconds)
            .write(to: store, and: record)
    }

    func lifeChanged(of node: SimulatedNode) {
        logs[node.index] = nil
        if journals[node.index] != nil { restarted.insert(node.index) }
    }

    // MARK: Reading

    func log(_ event: NodeEvent, of node: SimulatedNode) { log(of: node)?.report(event, now: simulation.now) }

    private func log(of node: SimulatedNode) -> (any SimulatedLog)? {
        guard let makeLog = scenario.makeLog else { return nil }
        let log = logs[node.index] ?? makeLog(node.index, node.configuration, node.chain.configuration, node.store)
        logs[node.index] = log
        return log
    }

    /// Adds the readings and the warnings of nodes to a survey.
    func read(_ nodes: [SimulatedNode], into survey: inout Survey, at second: Double) {
        let needsDetails = scenario.needsDetails
        if scenario.makeLog != nil { survey.warnings = [] }
        for node in nodes {
            let status = node.chain.status
            var reading = Survey.Reading(
                height: status.head.number, final: try? ChainStore(node.store).newest(.finalized)?.number,
                peers: node.core.status.peerCount, pool: status.pendingCount + status.queuedCount)
            reading.timestamp = status.head.timestamp
            reading.bytesSent = node.traffic.bytesSent
            if needsDetails || scenario.makeLog != nil {
                let snapshot = node.core.snapshotWithoutStatistics(now: node.clock.local(simulation.now))
                readDetails(of: node, snapshot, into: &reading)
                survey.warnings? +=
                    log(of: node)?.takeWarnings(snapshot, now: simulation.now, second: Int(second)).map {
                        (node.index, $0)
                    } ?? []
            }
            survey.readings[node.index] = reading
            reloadJournal(of: node)
        }
        for node in simulation.nodes where needsDetails {
            survey.misdeeds[node.index] =
                (node.behaviour as? FaultyValidator)?.faultCount ?? (node.behaviour as? KeylessRelay)?.faultCount
        }
    }

    private func readDetails(of node: SimulatedNode, _ snapshot: NodeSnapshot, into reading: inout Survey.Reading) {
        guard let chain = snapshot.chain else { return }
        let (store, head) = (ChainStore(node.store), chain.status.head)
        reading.hash = head.hash
        reading.inspect(head.header)
        // A node that catches up passes most blocks between two readings.
        let inspected = inspectedHeights.updateValue(head.number, forKey: node.index) ?? 0
        for number in (inspected + 1 ..< .max).clamped(to: 0..<head.number) where head.header.hashOmitsSeals {
            if let header = try? store.header(number: number) { reading.inspect(header) }
        }
        reading.validators = (try? node.chain.configuration.rules.producers(after: head, chain: store)).map {
            Survey.Validators($0.all, needed: $0.needed, among: addresses)
        }
        reading.hasPendingTransactions = chain.status.pendingCount > 0
        reading.healthProblems = HealthCheck(snapshot, chain, now: snapshot.unixTime).reasons
        reading.isSuspended = chain.stallFacts.awaitedEvidence != nil
        reading.peerNodes = Set(node.core.peerStatuses.compactMap { indices[$0.peer.publicKey.nodeID] })
        guard var world = try? WorldState(after: head.hash, in: store) else { return }
        reading.nonces = try? Submitter.senders.map { try world.account($0)?.nonce ?? 0 }
    }

    private func reloadJournal(of node: SimulatedNode) {
        guard restarted.remove(node.index) != nil else { return }
        for part in Submission.parts(of: journals[node.index] ?? []) {
            simulation.handle(.chain(.submit(Submission(batch: part, isRestored: true, ReplyTo { _ in }))), at: node)
        }
    }

    // MARK: Node actions

    /// Returns the results of the node actions that have been completed since the last call.
    func takeResults() -> [(id: Int, refusal: String?)] { results.list.withLock { exchange(&$0, with: []) } }

    func perform(_ action: NodeAction, _ beacon: SimulatedBeacon?) {
        guard let node = simulation.nodes.dropFirst(action.node).first else {
            return results.add(action.id, NodeAction.unanswered)
        }
        do {
            if try perform(action.operation, at: node, beacon, reply: { [results] in results.add(action.id, $0) }) {
                results.add(action.id, nil)
            }
        } catch {
            results.add(action.id, "\(error)")
        }
    }

    /// Returns whether the operation is complete. Otherwise the node calls `reply`, with nil or its refusal.
    private func perform(
        _ operation: NodeAction.Operation, at node: SimulatedNode, _ beacon: SimulatedBeacon?,
        reply: @escaping @Sendable (String?) -> Void
    )
        throws -> Bool
    {
        switch operation {
        case .configure(let options): node.reconfigure(configuration(node.index, options: options))
        case .backUp: backups[node.index] = try node.store.snapshot()
        case .restore(let source): try restore(node, from: source)
        case .misbehave:
            let validator = network.validatorKeys[node.index].map { FaultyValidator(key: $0, seed: simulation.seed) }
            simulation.setBehaviour(validator ?? KeylessRelay(seed: simulation.seed), of: node)
        case .orphan(let block): try beacon?.orphan(block)
        case .advanceClocks(let seconds):
            try ChainControl.checkOffset(UInt64(simulation.clockOffset.inSeconds) + seconds)
            try simulation.advanceClocks(by: .seconds(seconds))
        case _ where !node.isRunning || node.isPaused: throw Misstatement(NodeAction.unanswered)
        case .resumeSigning: simulation.handle(.chain(.resumeSigning(isForced: true, ReplyTo { _ in })), at: node)
        case .setPeer(let peer, true): simulation.handle(.addPeer(.contact(network.contact(peer))), at: node)
        case .setPeer(let peer, _):
            // As `NodeService.removeStaticPeer`, which serves `admin_removePeer`.
            let id = network.contact(peer).id
            let isTrusted = node.core.isTrusted(id)
            simulation.handle(.removePeer(id), at: node)
            if isTrusted { simulation.handle(.trust(id, true), at: node) }
        case .setBan(let peer, let bans):
            let target = BanTarget.node(network.contact(peer).id)
            let change: BanChange = bans ? .ban(target, nil) : .lift(target)
            if let obstacle = change.obstacle(in: node.core) { throw Misstatement(obstacle) }
            simulation.handle(.changeBans(change), at: node)
        case .dropOnReorganization(let hashes):
            journals[node.index]?.removeAll { hashes.contains($0.hash) }
            simulation.handle(.chain(.dropOnReorganization(hashes)), at: node)
        case .signTwins(let block):
            let keys = network.validatorKeys.compactMap {
                $0.map { ConsensusValue.string("0x" + Hex.encode($0.bytes)) }
            }
            let number = ConsensusValue.string("0x" + String(block.number, radix: 16))
            call("clique_reorganize", [number, .data(block.hash), .list(keys)], at: node, reply: reply)
            return false
        case .vote(let method, let subject, let adds):
            call(method, [.data(subject), .bool(adds)], at: node, reply: reply)
            return false
        case .submit(let transaction):
            let receiver = Submission.Receiver { result in
                if case .failure(let error)? = result {
                    reply("\(error)")
                } else {
                    reply(result == nil ? "it has stopped" : nil)
                }
            }
            journals[node.index, default: []].append(PooledTransaction(transaction))
            simulation.handle(.chain(.submit(Submission(PooledTransaction(transaction), receiver))), at: node)
            return false
        }
        return true
    }

    private func call(
        _ method: String, _ arguments: [ConsensusValue], at node: SimulatedNode,
        reply: @escaping @Sendable (String?) -> Void
    ) {
        let receiver = ReplyTo<Result<ConsensusValue, ConsensusCallError>> { result in
            if case .failure(let error) = result { reply("\(error)") } else { reply(nil) }
        }
        simulation.handle(.chain(.call(ConsensusCall(method, arguments, receiver))), at: node)
    }

    private func restore(_ node: SimulatedNode, from source: Step.Restoration) throws {
        let backup = source == .empty ? nil : backups[node.index]
        guard backup != nil || source == .empty else { throw Misstatement("it has no backup") }
        try node.store.restore(NodeCore.columns + EthConfiguration.columns, from: backup ?? MemoryStore().snapshot())
        if source == .backupElsewhere { records[node.index]?.signed.withLock { $0 = nil } }
        try prepare(node.store, of: node.index, node.chain.configuration.rules, isRestored: backup != nil)
    }
}
