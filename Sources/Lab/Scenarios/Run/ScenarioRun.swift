import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingFaults
package import StarlingLab
import StarlingSansIO
package import StarlingSimulator

/// One run of a scenario with one seed.
package final class ScenarioRun {
    /// The scenario.
    package let scenario: Scenario
    /// The seed of the run.
    package let seed: UInt64
    /// The simulation, with all nodes.
    package let simulation: Simulation

    let start: Instant
    let network: ScenarioNetwork
    let obstacles: SyncObstacles?
    let transactions: Ledger
    let blocks: Ledger
    private let shared = SharedBytes()
    var machine: RunMachine
    let nodeOperator: SimulatedOperator
    var disks: [SimulatedDisk] = []
    /// The times during which each node was up, in seconds; infinity as the end if it is up now.
    var uptimes: [[ClosedRange<Double>]] = []
    var tally: Tally
    /// Nil if the scenario has no transactions.
    var users: Users?
    /// Nil unless the consensus is proof of stake.
    let beacon: SimulatedBeacon?
    var disturbances: [ClosedRange<Double>]
    var samples: [Report.Sample] = []
    /// The bytes that each node had sent at the last sample.
    var sentBefore: [UInt64]
    var queue = ActionQueue<Action>()
    var syncTime: SyncTime = .init()
    /// Whether newcomers can't reach the faulty nodes, and the run ends with their sync.
    var isForComparison: Bool = false

    enum Action {
        case start(Int)
        case transaction
        case tick
        case faultEvent(FaultSchedule.Event)
        case misbehave(Int)
        case endOutage(Int)
        case endAbsence
        case sample
    }

    /// - Throws: if the scenario is impossible, for instance with more signers than nodes.
    package init(_ scenario: Scenario, seed: UInt64, crypto: Simulation.Crypto) throws(ScenarioError) {
        guard scenario.signers <= scenario.nodes else {
            throw ScenarioError(
                "\(scenario.name) needs \(scenario.signers) validators but has only \(scenario.nodes) nodes")
        }
        try Requirements(of: scenario).check(for: .simulator)
        self.scenario = scenario
        self.seed = seed
        // Blocks are proposed on whole seconds. The offset lets steps strike in the middle of a round.
        start = Instant(unixSeconds: 1_760_000_000) + .milliseconds(scenario.steps.isEmpty ? 0 : seed % 50 * 10)
        simulation = Simulation(
            seed: seed, crypto: crypto, discovery: scenario.discovery, links: scenario.links, start: start)
        var random = FaultSchedule.random(seed)
        obstacles = SyncObstacles(scenario, seed: seed)
        let roles = Self.roles(scenario, random: &random) + (obstacles?.roles ?? [])
        network = try ScenarioNetwork(
            scenario, roles: Dictionary(uniqueKeysWithValues: roles), seed: seed, start: start.unixSeconds)
        machine = RunMachine(
            FaultSchedule(scenario, hostile: Set(roles.map(\.0)), random: random), scenario.roster,
            genesis: network.genesis,
            wiring: network.wiring, validatorAddresses: network.validatorKeys.map { $0?.publicKey.address }, seed: seed,
            driver: .simulator)
        transactions = Ledger(nodes: scenario.nodes)
        nodeOperator = SimulatedOperator(network, simulation, transactions: transactions)
        blocks = Ledger(nodes: scenario.nodes, keepsEarly: true)
        beacon = scenario.isProofOfStake ? SimulatedBeacon(network, simulation, blocks: blocks) : nil
        tally = Tally()
        users = Workload(scenario, seed: seed, keys: network.accounts, config: network.genesis.config).map {
            [transactions] in
            Users($0, transactions)
        }
        disturbances = scenario.disturbances(recovery: Scenario.recovery)
        sentBefore = [UInt64](repeating: 0, count: scenario.nodes)
        uptimes = [[ClosedRange<Double>]](repeating: [], count: scenario.nodes)
        plan(roles)
        observe()
    }

    /// Sets the number of threads, which doesn't affect the trace. A scenario with disk faults or steps always uses one.
    package func use(threads: Int) {
        simulation.threads = scenario.hasDiskFaults || !scenario.steps.isEmpty ? 1 : threads
    }

    /// The virtual time since the start, in seconds.
    package var elapsed: Double { (simulation.now - start).inSeconds }

    /// The highest block of an honest node at the last full second.
    package var height: UInt64 { samples.last?.highest ?? 0 }
    /// The number of capability messages that nodes have received until the last full second.
    package var messageCount: UInt64 { tally.messages }

    /// Runs the scenario to its end.
    ///
    /// - Parameter progress: called after every virtual second.
    package func run(progress: (ScenarioRun) -> Void = { _ in }) throws(ScenarioError) {
        let result = SharedHashes.current.withValue(scenario.steps.isEmpty ? nil : SharedHashes()) {
            Result { () throws(ScenarioError) in try runToEnd(progress) }
        }
        try result.get()
    }

    private func runToEnd(_ progress: (ScenarioRun) -> Void) throws(ScenarioError) {
        while let (at, action) = queue.next(until: scenario.seconds) {
            advance(to: at)
            try perform(action)
            if let failure = tally.pluginFailure { throw ScenarioError(failure) }
            guard case .sample = action else { continue }
            progress(self)
            if isForComparison, syncTime.syncedAt != nil { return }
            if machine.isOver || machine.isSatisfied && report(realSeconds: 0).exitCode == 0 { return }
        }
        advance(to: scenario.seconds)
        machine.observe(survey(), at: scenario.seconds)
    }

    func advance(to second: Double) {
        let end = start + .nanoseconds(Int64(second * 1e9))
        beacon?.run(until: end, faults: machine.disruptions)
        if end > simulation.now { simulation.run(for: end - simulation.now) }
    }

    private func plan(_ roles: [(Int, Scenario.Adversary)]) {
        var planned: [(Double, Action)] = []
        let nodes = scenario.nodes
        for index in 0..<nodes {
            let start = scenario.startWithin * Double(index) / Double(nodes)
            planned.append((scenario.isNewcomer(index) ? scenario.newcomers?.at ?? start : start, .start(index)))
        }
        for second in stride(from: 1, through: scenario.seconds.rounded(.down), by: 1) {
            planned.append((machine.pollTime(in: second), .sample))
        }
        if let load = scenario.load { planned += [(load.from, .transaction), (load.from, .tick)] }
        for case .schedule(let event, let at) in machine.takeActions() { planned.append((at, .faultEvent(event))) }
        for (index, role) in roles { planned.append((role.at, .misbehave(index))) }
        queue = ActionQueue(planned)
    }

    // MARK: Roles

    /// Chooses the misbehaving nodes.
    private static func roles(_ scenario: Scenario, random: inout NodeRandom) -> [(Int, Scenario.Adversary)] {
        var candidates = (0..<scenario.nodes).filter(scenario.mayMisbehave)
        var roles: [(Int, Scenario.Adversary)] = []
        for adversary in scenario.adversaries {
            let count = min(adversary.count(of: scenario.nodes), candidates.count)
            for _ in 0..<count {
                roles.append((candidates.remove(at: .random(in: 0..<candidates.count, using: &random)), adversary))
            }
        }
        return roles
    }

    func isGateway(_ node: Int) -> Bool { scenario.isGateway(node) }

    func isHonest(_ node: Int) -> Bool { network.roles[node] == nil && !machine.faulty.contains(node) }

    // MARK: Nodes

    func startNode(_ index: Int) throws(ScenarioError) {
        let disk = SimulatedDisk(
            sharing: shared, seed: seed &* 1_000_003 &+ UInt64(index), mayLosePower: scenario.mayLosePower)
        do {
            var configuration = nodeOperator.configuration(index)
            if obstacles?.usesSnap == false { configuration.chain.sync = .full }
            let node = try nodeOperator.add(configuration, on: disk)
            let client = network.client(index, seed: seed)
            let slowed = isHonest(index) && !scenario.isNewcomer(index) ? obstacles?.honestBehaviour(of: client) : nil
            if let behaviour = slowed ?? client.map(ClientBehaviour.init) {
                simulation.setBehaviour(behaviour, of: node)
            }
            if let obstacles, scenario.isNewcomer(index) { apply(obstacles, to: node) }
            if index < ScenarioNetwork.bootnodeCount { simulation.setBehindNAT(false, node) }
        } catch {
            throw ScenarioError("\(Roster.name(index)) can't start: \(error)")
        }
        disks.append(disk)
        uptimes[index].append(elapsed...Double.infinity)
        if let role = network.roles[index], role.at <= elapsed { misbehave(index) }
        if !machine.disruptions.isEmpty { try enforce(machine.disruptions) }
    }

    private func apply(_ obstacles: SyncObstacles, to node: SimulatedNode) {
        node.outage = obstacles.outage
        if let seconds = obstacles.outageSeconds { queue.add(.endOutage(node.index), at: elapsed + seconds) }
        if let rate = obstacles.bandwidth { simulation.setLink(of: node, upload: rate, download: rate) }
        if let index = obstacles.throttled, index < simulation.nodes.count {
            simulation.setLink(of: simulation.nodes[index], upload: 2_000, download: 1e6)
        }
        separateNewcomers(areHonestAway: obstacles.honestAbsence > 0)
        if obstacles.honestAbsence > 0 { queue.add(.endAbsence, at: elapsed + obstacles.honestAbsence) }
    }

    /// Lets the users send a new transaction (`isTurn`) or retry and poll, and schedules the next such action.
    func serveUsers(isTurn: Bool) {
        let now: Double = elapsed
        if isTurn { users?.takeTurn(in: simulation, at: now) } else { users?.tick(in: simulation, at: now) }
        for (node, input) in users?.takeInputs() ?? [] { simulation.handle(input, at: node) }
        guard let next = isTurn ? users?.workload.nextTurn : now + Users.tickSeconds else { return }
        queue.add(isTurn ? .transaction : .tick, at: next)
    }
}
