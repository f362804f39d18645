import StarlingEthNode
import StarlingFaults
import StarlingGossip
import StarlingLab
import StarlingNodeCore
import StarlingNodeRecord
import StarlingSansIO
import StarlingSimulator

// The scheduled actions.
extension ScenarioRun {
    func perform(_ action: Action) throws(ScenarioError) {
        switch action {
        case .start(let index): try startNode(index)
        case .transaction: serveUsers(isTurn: true)
        case .tick: serveUsers(isTurn: false)
        case .faultEvent(let event): machine.follow(event, at: elapsed, running: simulation.nodes.map(\.isRunning))
        case .misbehave(let index): misbehave(index)
        case .endOutage(let index): simulation.nodes[index].outage = nil
        case .endAbsence: separateNewcomers(areHonestAway: false)
        case .sample: takeSample()
        }
        for action in machine.takeActions() { try perform(action) }
    }

    /// Makes a running node misbehave. One that isn't running does so from its start on.
    func misbehave(_ index: Int) {
        guard index < simulation.nodes.count, simulation.nodes[index].behaviour == nil,
            let role = network.roles[index]
        else { return }
        simulation.setBehaviour(obstacles?.servers[index] ?? behaviour(role, index), of: simulation.nodes[index])
    }

    private func behaviour(_ role: Scenario.Adversary, _ index: Int) -> any Behaviour {
        switch role.kind {
        case .silent: Silent()
        case .withhold: Withholding()
        case .ambiguousForms: AmbiguousForms()
        case .invalidBlocks: InvalidBlocks(random: random(0x6261_6400, index))
        case .garbage: Garbage()
        case .discoverySpam: DiscoverySpam()
        case .eclipse:
            Eclipse(
                fellows: contacts { network.roles[$0]?.kind == .eclipse }, victims: contacts(isHonest),
                random: random(0x6563_6c00, index))
        case .gethlighting: Gethlighting(random: random(0x6c69_7400, index))
        case .transactionSpam:
            TransactionSpam(accounts: network.spamAccounts(of: index), chainID: ScenarioNetwork.chainID)
        case .framer: Framer(chain: simulation.nodes[index].chain.configuration, random: random(0x6672_6d00, index))
        case .knownReplay:
            KnownReplay(chain: simulation.nodes[index].chain.configuration, random: random(0x7270_6c00, index))
        case .hearsayLiar:
            HearsayLiar(
                victims: contacts(isHonest), random: random(0x6872_7300, index))
        case .poolSquatter:
            PoolSquatter(
                accounts: network.spamAccounts(of: index), each: network.squatted,
                chainID: ScenarioNetwork.chainID)
        case .overdraftFlood:
            OverdraftFlood(
                accounts: network.spamAccounts(of: index), balance: PoolSquatter.balance, each: network.squatted,
                chainID: ScenarioNetwork.chainID)
        case .replacementFlood:
            ReplacementFlood(
                accounts: network.spamAccounts(of: index), balance: PoolSquatter.balance,
                each: PoolLimits().slotsPerSender, chainID: ScenarioNetwork.chainID)
        case .unminableHead:
            UnminableHead(chain: simulation.nodes[index].chain.configuration, random: random(0x756e_6d00, index))
        case .futureBlocks:
            FutureBlocks(chain: simulation.nodes[index].chain.configuration, random: random(0x6675_7400, index))
        case .stateLiar: StateLiar(random: random(0x736e_6170, index))
        case .scoreGaming: ScoreGaming(start: start + .nanoseconds(Int64(role.at * 1e9)))
        }
    }

    private func random(_ stream: UInt64, _ index: Int) -> NodeRandom {
        NodeRandom(seed: seed, stream: stream + UInt64(index))
    }

    private func contacts(_ condition: (Int) -> Bool) -> [NodeContact] {
        (0..<scenario.nodes).filter(condition).map(network.contact)
    }

    private func perform(_ action: RunMachine.Action) throws(ScenarioError) {
        switch action {
        case .schedule(let event, let at): queue.add(.faultEvent(event), at: at)
        case .disrupt(let disruptions, let restartsAll):
            for (index, disk) in disks.enumerated() { disk.faults = machine.writes(of: index) }
            if !scenario.steps.isEmpty { disturbances = machine.record.disturbances(recovery: Scenario.recovery) }
            try enforce(disruptions, startingAll: restartsAll)
        case .perform(let nodeAction): nodeOperator.perform(nodeAction, beacon)
        case .endLoad: users?.endLoad(at: elapsed)
        }
    }

    /// - Parameter startingAll: whether to also restart the nodes that a disk failure has crashed.
    func enforce(_ disruptions: [Disruption], startingAll: Bool = false) throws(ScenarioError) {
        let stopped = simulation.nodes.filter { !$0.isRunning }
        do throws(NodeError) {
            try simulation.disrupt(disruptions)
            for node in stopped where startingAll && !node.isRunning { try simulation.restart(node) }
        } catch {
            throw ScenarioError("a node can't restart at \(Text.short(elapsed)) s: \(error)")
        }
    }
}
