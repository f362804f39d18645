import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingFaults
import StarlingLab
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator

/// Drives a `BeaconChain` in the simulator.
final class SimulatedBeacon {
    /// The interval at which pending calls are polled. Polling between `Simulation.run` calls keeps the trace
    /// independent of the number of threads.
    private static let pollInterval: Duration = .milliseconds(5)

    private let simulation: Simulation
    private let blocks: Ledger
    private let names: [String]
    private let validators: [Address]
    private var chain: BeaconChain<HandedBlock>
    private var engines: [SimulatedEngine]
    private var incarnations: [Int]
    private(set) var firstRejection: BeaconEvent?

    init(_ network: ScenarioNetwork, _ simulation: Simulation, blocks: Ledger) {
        let scenario = network.scenario
        self.simulation = simulation
        self.blocks = blocks
        names = scenario.roster.names
        validators = network.keys.prefix(scenario.signers).map(\.publicKey.address)
        chain = BeaconChain(
            SlotSchedule(network.genesis, seconds: UInt64(scenario.period), seed: simulation.seed), now: simulation.now)
        engines = names.map { _ in SimulatedEngine() }
        incarnations = names.map { _ in 0 }
    }

    /// Records that a node has stopped or started.
    func lifeChanged(of node: Int) {
        incarnations[node] += 1
        engines[node] = SimulatedEngine()
    }

    func orphan(_ block: BlockID) throws(Misstatement) { try chain.orphan(block, now: simulation.unixTime) }

    /// Runs the simulation and the beacon chain.
    func run(until end: Instant, faults: [Disruption]) {
        while simulation.now < end {
            step(faults)
            let isBusy = engines.indices.contains { engines[$0].call != nil && isOnline($0) }
            let next = min(
                end, isBusy ? simulation.now + Self.pollInterval : chain.deadline + simulation.clockOffset * -1)
            simulation.run(for: next - simulation.now)
        }
    }

    private func isOnline(_ index: Int) -> Bool {
        index < simulation.nodes.count && simulation.nodes[index].isRunning && !simulation.nodes[index].isPaused
    }

    private func step(_ faults: [Disruption]) {
        let now = simulation.unixTime
        let nodes = names.enumerated().map { index, name in
            BeaconNetwork.Node(
                name: name, index: index, validator: index < validators.count ? validators[index] : nil,
                incarnation: incarnations[index], isOnline: isOnline(index))
        }
        chain.update(BeaconNetwork(nodes, faults: faults), now: now)
        for index in engines.indices where isOnline(index) {
            guard let call = engines[index].call,
                let response = engines[index].poll(simulation.nodes[index], in: simulation)
            else { continue }
            chain.complete(call, with: response, now: now)
        }
        for call in chain.takeCalls(now: now) {
            if let index = names.firstIndex(of: call.node) { engines[index].begin(call, at: simulation.nodes[index]) }
        }
        for event in chain.takeEvents() {
            switch event {
            case .proposed(_, _, let block, _): blocks.begin(block.hash, now: simulation.now)
            case .rejected: firstRejection = firstRejection ?? event
            case .missed, .failed, .finalityStalled, .finalityResumed: break
            }
        }
    }
}
