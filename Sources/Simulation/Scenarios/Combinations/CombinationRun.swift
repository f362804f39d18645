package import Chain
package import Faults
package import Primitives

/// The operator and the users of a `CombinationNetwork`, as a sans-IO state machine. A driver calls `step` about once a second,
/// and performs the actions in the simulator or on processes.
///
/// Each phase ends when its goal is reached, so a run that passes is short.
package struct CombinationRun {
    package enum Action: Sendable {
        case start(node: Int)
        /// Replaces the active faults.
        case disrupt([Disruption])
        /// Submits a transaction to the gateway.
        case submit(Transaction, mayBeRefused: Bool)
        case vote(node: Int, subject: Address, adds: Bool)
        /// `admin_addPeer` or `admin_removePeer`.
        case setPeer(node: Int, peer: Int, adds: Bool)
        /// `admin_banPeer` or `admin_unbanPeer`.
        case setBan(node: Int, peer: Int, bans: Bool)
        case backUp(node: Int)
        /// Replaces the database of a stopped node.
        case restore(node: Int, Restoration)
        /// `admin_resumeSigning`. The node may refuse.
        case resume(node: Int)
        /// Turns a node into a faulty validator, or into a keyless relay if it has no validator key.
        case misbehave(node: Int)
    }

    package enum Restoration: Sendable {
        case backup, emptyDirectory
        /// Restores a backup on another machine, which has only the node's keys.
        case backupElsewhere
    }

    private enum Phase {
        /// Until all nodes have the first blocks.
        case startup
        /// The backlog, the votes and the faults.
        case load
        /// Until the newcomers have synced.
        case joining
        /// No transactions, so that an empty-block period takes effect.
        case idle
        /// Until all honest nodes have had the same head, on a chain that includes one last transaction.
        case convergence
        case finished
    }

    private static let maxSeconds: Int = 1_800
    /// The seconds for which the chain must have stalled before the operator intervenes.
    private static let operatorSeconds: Int = 40
    /// The seconds between transfers, except with an empty-block period, where each block needs one.
    private static let transferSeconds: Int = 4
    /// The duration of the idle phase. It exceeds the minute after which nodes suspect a stall.
    private static let idleSeconds: Int = 80
    /// The height at which every node has pruned some blocks.
    private static let prunedHeight: UInt64 = CombinationNetwork.history + 40

    private let network: CombinationNetwork
    private var load: CombinationLoad
    private var watch: CombinationWatch
    private var state: CombinationWatch.Circumstances = .init()
    private var phase: Phase = .startup
    private var phaseStart: Int = 0
    private var nextTransfer: Int = 0
    private var stages: [FaultStage]
    /// The second and the height at which the current stage ends.
    private var stageEnd: (second: Int, height: UInt64) = (0, 0)
    private var backlogNonces: [UInt64] = []
    /// The number of heavy blocks that are still to follow the backlog.
    private var heavyBlocksLeft: Int
    /// The height at which the latest part of the backlog was found to be mined.
    private var backlogMinedAt: UInt64?
    /// The voters that have voted since their last start. Votes don't survive a restart.
    private var voted: Set<Int> = []
    /// For each block, the nodes that have had it as their head or their head's parent during the convergence phase.
    private var holders: [Hash32: Set<Int>] = [:]
    /// The last known height of each node.
    private var heights: [Int: UInt64] = [:]
    private var actions: [Action] = []

    package init(_ network: CombinationNetwork, onProcesses: Bool) {
        self.network = network
        load = CombinationLoad(network, onProcesses: onProcesses)
        watch = CombinationWatch(network)
        heavyBlocksLeft = network.has(.slowExecution) ? 4 : 0
        stages = FaultStage.stages(of: network, load)
    }

    package var violations: [CombinationViolation] { watch.violations }
    /// The size of the run so far, for reports.
    package var extent: String {
        "\(heights.count) nodes, \(heights.values.max() ?? 0) blocks, \(load.nonces.reduce(0, +)) transactions"
    }

    package var isOver: Bool { phase == .finished || violations.contains(where: \.invariant.isFatal) }

    package mutating func step(_ sample: CombinationSample, at now: Int) -> [Action] {
        actions = []
        state.submitted = load.nonces
        heights.merge(sample.readings.mapValues(\.height)) { $1 }
        watch.observe(sample, state, at: now)
        if now > Self.maxSeconds { watch.fail(.completion, "the \(phase) phase hasn't ended") }
        if let next = advance(sample, at: now) {
            phase = next
            phaseStart = now
        }
        if [.startup, .load, .joining].contains(phase), now >= nextTransfer, sample.readings[network.gateway] != nil {
            submit([load.transfer()])
            nextTransfer = now + (network.has(.emptyBlockPeriod) ? network.period : Self.transferSeconds)
        }
        resumeValidators(sample)
        return actions
    }

    /// Returns the next phase if the current one has ended.
    private mutating func advance(_ sample: CombinationSample, at now: Int) -> Phase? {
        let readings = (0...network.gateway).filter { !state.faulty.contains($0) }.map { sample.readings[$0] }
        let heights = readings.map { $0?.height ?? 0 }
        let lowest = heights.min() ?? 0
        let highest = heights.max() ?? 0
        switch phase {
        case .startup:
            start(upTo: network.newcomers.lowerBound)
            guard lowest >= 5 else { return nil }
            submit(load.backlog())
            backlogNonces = load.nonces
            state.hasBacklog = true
            return .load
        case .load:
            vote(sample)
            if readings.allSatisfy({ $0?.hasMined(backlogNonces) == true }) { continueBacklog(at: highest) }
            // A validator that is still catching up can't misbehave yet, and the next stage would stop it.
            guard state.faulty.allSatisfy({ $0 == network.keylessRelay || sample.injected[$0] ?? 0 > 0 }),
                advanceFaults(height: highest, at: now), !state.hasBacklog, watch.haveVotesPassed,
                highest - lowest <= 2,
                !network.has(.pruning) || lowest >= Self.prunedHeight
            else { return nil }
            start(upTo: network.nodes.count)
            return .joining
        case .joining: return watch.synced.count == network.newcomers.count ? .idle : nil
        case .idle:
            // Every run lasts long enough for the nodes' periodic checks to warn.
            guard now - (network.has(.emptyBlockPeriod) ? phaseStart : 0) >= Self.idleSeconds else { return nil }
            submit([load.transfer()])
            return .convergence
        case .convergence:
            for (node, reading) in sample.readings where reading.hasMined(load.nonces) && !state.faulty.contains(node) {
                // A proposer can be one block ahead of the others in every sample.
                for case let hash? in [reading.hash, reading.parentHash] { holders[hash, default: []].insert(node) }
            }
            if now - phaseStart > 2 * Liveness.patience {
                watch.fail(.agreement, "the nodes have no common head")
            }
            for node in state.faulty.sorted() where sample.injected[node] ?? 0 == 0 {
                watch.fail(.completion, "\(Roster.name(node)) has had no chance to misbehave")
            }
            return holders.values.contains { $0.count == state.honest.count } ? .finished : nil
        case .finished: return nil
        }
    }

    /// Applies the operator's runbook if restored validators have halted the chain: those that have the network's
    /// highest block may sign again.
    private mutating func resumeValidators(_ sample: CombinationSample) {
        guard watch.stalledSeconds >= Self.operatorSeconds, state.disruptions.isEmpty, let newest = heights.values.max()
        else { return }
        for node in state.honest {
            guard let reading = sample.readings[node], reading.height == newest, reading.isSuspended else { continue }
            actions.append(.resume(node: node))
        }
    }

    private mutating func start(upTo count: Int) {
        actions += (state.started..<count).map { .start(node: $0) }
        state.started = count
        if let relay = network.keylessRelay, !state.faulty.contains(relay) { inject([.misbehave(node: relay)]) }
    }

    private mutating func submit(_ transactions: [Transaction]) {
        actions += transactions.map { .submit($0, mayBeRefused: false) }
    }

    /// Alternates light and heavy blocks. A light block is proposed while other nodes are still executing its parent.
    private mutating func continueBacklog(at height: UInt64) {
        guard let minedAt = backlogMinedAt else { return backlogMinedAt = height }
        guard height > minedAt else { return }
        guard heavyBlocksLeft > 0 else { return state.hasBacklog = false }
        heavyBlocksLeft -= 1
        submit(load.computation(count: 3))
        backlogNonces = load.nonces
        backlogMinedAt = nil
    }

    private mutating func vote(_ sample: CombinationSample) {
        voted.formIntersection(state.running)
        for node in CombinationNetwork.voters
        where sample.readings[node] != nil && !state.faulty.contains(node) && voted.insert(node).inserted {
            actions += network.ballots.map { .vote(node: node, subject: $0.subject, adds: $0.adds) }
        }
        state.hasVoted = true
    }

    /// Begins the next stage if the current one has ended. Returns whether all have ended.
    private mutating func advanceFaults(height: UInt64, at now: Int) -> Bool {
        guard now >= stageEnd.second, height >= stageEnd.height || !watch.connected.contains(network.gateway) else {
            return false
        }
        guard !stages.isEmpty else { return true }
        // The voters are the smallest majority, so none of them may fail permanently before the votes have passed.
        if case .misbehave = stages[0].actions.first, !watch.haveVotesPassed { return false }
        if state.restoredAt.isEmpty { stages.insert(contentsOf: stages[0].retries, at: 0) }
        let stage = stages.removeFirst()
        stageEnd = (now + stage.seconds, stage.awaitsBlocks ? height + stage.blocks : 0)
        inject(stage.actions)
        return false
    }

    private mutating func inject(_ faults: [Action]) {
        for fault in faults {
            switch fault {
            case .disrupt(let disruptions): state.disruptions = disruptions
            case .misbehave(let node): state.faulty.insert(node)
            // Skips the restore if the node is ahead of the gateway, because it might delete the only copy of a block.
            case .restore(let node, _) where heights[node] ?? 0 > heights[network.gateway] ?? 0: continue
            case .restore(let node, _): state.restoredAt[node] = heights.values.max()
            case .start, .submit, .vote, .setPeer, .setBan, .backUp, .resume: break
            }
            state.hadFault = true
            actions.append(fault)
        }
    }
}
