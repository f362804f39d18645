import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingFaults
import StarlingFiles
import StarlingGenesis
package import StarlingLab
import StarlingPeerBook
import StarlingSansIO
import Synchronization

/// One run of a playbook: a scenario that runs on a new cluster instead of in the simulator.
///
/// The scenario's clock starts when all nodes respond.
package final class PlaybookRun: Sendable {
    /// A progress event for the user.
    package enum News: Sendable {
        case started(folder: String, page: String?)
        /// A fault begins or ends, or a step or an expectation is decided.
        case event(String, second: Double)
        case survey(Survey, second: Double)
    }

    package struct Outcome: Sendable {
        package var verdicts: [Report.Verdict]
        /// The directory with the logs, which is kept if a check didn't pass.
        package var keptFolder: String?
    }

    private let scenario: Scenario
    private let options: ClusterOptions
    private let tell: @Sendable (News) -> Void
    private let isOver = Atomic(false)

    /// The maximum number of block hashes compared per node and survey. A larger backlog takes several surveys.
    private static let maxCompared = 64

    /// - Parameter options: the values of all settings that the scenario doesn't specify.
    package init(
        _ scenario: Scenario, _ options: ClusterOptions, tell: @escaping @Sendable (News) -> Void = { _ in }
    ) throws(ClusterError) {
        var options = options
        try options.adopt(scenario)
        // A playbook needs a new chain: its nonces, heights and fork times count from the genesis block, and its faults
        // delete databases.
        if let datadir = options.datadir, try ClusterRecord(folder: UserPath(datadir).absolute) != nil {
            throw .folder("\(datadir) already holds a chain, but a playbook needs a new one; use an empty --datadir")
        }
        (self.scenario, self.options, self.tell) = (scenario, options, tell)
    }

    /// Runs the playbook. All nodes have exited when it returns.
    ///
    /// - Returns: nil if `stop` interrupted the run.
    package func run(stop: @escaping @Sendable () -> Bool) async throws -> Outcome? {
        var cluster = try LocalCluster(options)
        let (root, isTemporary) = (cluster.layout.root, options.datadir == nil)
        var outcome: Outcome?
        guard let control = ControlServer() else {
            throw ClusterError.control(
                "\(UnixSocket.folder) can't be used; it must be a directory that you own, with mode 0700")
        }
        let layout = cluster.layout
        var roster = cluster.laboratory.roster
        if options.geth != nil { try roster.add(GethNode.name) }
        let seed = options.seed ?? 1
        let machine = RunMachine(
            FaultSchedule(scenario, seed: seed), roster, genesis: layout.network.genesis,
            wiring: layout.nodes.map(\.wiring),
            validatorAddresses: layout.nodes.map { $0.signerKey?.publicKey.address },
            seed: seed, driver: .processes)
        try layout.writeAdmissionFiles(of: scenario)
        if !machine.disruptions.isEmpty { try cluster.laboratory.apply(.replace(machine.disruptions), at: Date()) }
        let nodeOperator = ProcessOperator(layout, control)
        let execution = Task { [config = layout.network.genesis.config] in
            defer { isOver.store(true, ordering: .relaxed) }
            return try await execute(machine, nodeOperator, control, config: config)
        }
        do {
            defer { execution.cancel() }
            try await cluster.run(control) { [self] in stop() || isOver.load(ordering: .relaxed) }
        }
        if !stop() { outcome = try await execution.value }
        if let driver = cluster.laboratory.beacon?.driver {
            let rejection = await driver.firstRejection
            outcome?.verdicts.append(.noRejection(rejection))
        }
        if outcome?.verdicts.exitCode ?? 0 != 0 {
            outcome?.keptFolder = root
        } else if isTemporary {
            cluster.layout.folder.remove()
        }
        return outcome
    }

    private func execute(
        _ machine: RunMachine, _ nodeOperator: ProcessOperator, _ control: ControlServer, config: ChainConfig
    ) async throws
        -> Outcome
    {
        let status = try await started(control)
        let (start, date) = (ContinuousClock.now, Date())
        let keys = Array(DevAccounts.funded.prefix(scenario.load?.accounts ?? 0))
        let users: PlaybookUsers? = Workload(scenario, seed: options.seed ?? 1, keys: keys, config: config).map {
            PlaybookUsers($0, status, start: start)
        }
        let driver = ClusterDriver(machine, nodeOperator, users, start: start) { [tell] in tell(.event($0, second: $1))
        }
        let helpers = [Task { _ = await users?.run() }, Task { await driver.run(control, status.names) }]
        defer { for task in helpers { task.cancel() } }
        let (deaths, audit) = try await watch(driver, control, status, start, users)
        let late: Report.Verdict? = try await runDrainPeriod(control, status, start, users)
        var finished = driver.withMachine { $0 }
        let cases = status.nodes.flatMap { FaultReceiver.cases(in: "\(status.folder)/\($0.name)") }
        for var found in cases.sorted(by: { $0.at < $1.at }) {
            found.at -= date.timeIntervalSince1970
            finished.watch.invariants.penalties.add(found)
        }
        let failures = deaths + driver.failures
        return Outcome(verdicts: finished.verdicts(audit, measured: [.noFailure(failures)]) + (late.map { [$0] } ?? []))
    }

    /// Waits until all nodes respond, except the late ones. `LocalCluster` enforces the timeout.
    private func started(_ control: ControlServer) async throws -> ControlReply {
        while true {
            try await Task.sleep(for: .milliseconds(100))
            guard let status = try? await control.reply(to: ControlRequest(.status)) else { continue }
            guard status.obituaries.isEmpty else { throw ClusterError.died(status.obituaries) }
            guard status.nodes.allSatisfy({ $0.height != nil || $0.state == .stopped }) else { continue }
            tell(.started(folder: status.folder, page: status.page))
            return status
        }
    }

    /// Polls all nodes once a second, and passes each `Survey` to the state machine.
    private func watch(
        _ driver: ClusterDriver, _ control: ControlServer, _ first: ControlReply, _ start: ContinuousClock.Instant,
        _ users: PlaybookUsers?
    ) async throws -> (failures: [String], TransactionAudit) {
        let poller = NodePoller(first, readsDetails: scenario.needsDetails)
        var logs = scenario.checks.contains(.warnings) ? LogWarnings(first) : nil
        var failures: [String] = []
        var second = 0.0
        while true {
            try await Task.sleep(
                until: start + .seconds(driver.withMachine { $0.pollTime(in: second.rounded(.down) + 1) }))
            second = (ContinuousClock.now - start).inSeconds
            let status = try await control.reply(to: ControlRequest(.status))
            failures += status.obituaries.filter { !failures.contains($0) }
            var survey = await poller.survey(status, asking: driver.withMachine(\.questions))
            survey.warnings = logs?.take()
            let wanted = driver.withMachine { machine in
                survey.readings.reduce(into: [Int: [UInt64]]()) { wanted, entry in
                    let heights = machine.watch.invariants.agreement.wanted(
                        of: entry.key, head: entry.value.height, final: entry.value.final)
                    wanted[entry.key] = Array(heights.prefix(Self.maxCompared))
                }
            }
            let hashes = await poller.hashes(at: wanted).sorted { $0.key < $1.key }
            let (decided, isOver, isSatisfied) = driver.withMachine { machine in
                for (node, blocks) in hashes {
                    for (height, hash) in blocks {
                        machine.watch.invariants.agreement.note(hash, height: height, of: node, at: second)
                    }
                }
                let before = machine.milestones
                machine.observe(survey, at: second)
                let decided = zip(before, machine.milestones).filter { $0.outcome != $1.outcome }.map(\.1)
                return (decided, machine.isOver || second >= scenario.seconds, machine.isSatisfied)
            }
            for verdict in decided {
                tell(.event((verdict.holds ? "holds   " : "BROKEN  ") + verdict.name, second: second))
            }
            tell(.survey(survey, second: second))
            guard isOver || isSatisfied else { continue }
            let audit = await users?.audit(survey, isFinal: isOver) ?? TransactionAudit()
            if isOver || audit.unmined.isEmpty { return (failures, audit) }
        }
    }

    /// Waits for the remaining transactions, and returns the verdict on them; nil if the playbook has no `DrainPeriod`.
    private func runDrainPeriod(
        _ control: ControlServer, _ first: ControlReply, _ start: ContinuousClock.Instant, _ users: PlaybookUsers?
    ) async throws -> Report.Verdict? {
        guard var drainPeriod = DrainPeriod(scenario), let users else { return nil }
        let poller: NodePoller = NodePoller(first, readsDetails: false)
        while true {
            let survey: Survey = await poller.survey(try await control.reply(to: ControlRequest(.status)))
            let audit: TransactionAudit = await users.audit(survey, isFinal: false)
            let second: Double = (ContinuousClock.now - start).inSeconds
            guard drainPeriod.continues(after: audit, at: second) else {
                return drainPeriod.verdict(await users.audit(survey, isFinal: true))
            }
            tell(.survey(survey, second: second))
            try await Task.sleep(for: .seconds(1))
        }
    }
}

extension ControlReply {
    fileprivate var obituaries: [String] { nodes.compactMap { node in node.note.map { "\(node.name) died: \($0)" } } }
}
