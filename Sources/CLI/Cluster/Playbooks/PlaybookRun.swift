import Chain
import EthCrypto
import Faults
import Files
import Foundation
import Networks
import SansIO
package import StarlingLab
import Synchronization

/// One run of a playbook: a scenario that is played on a new cluster instead of in the simulator.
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
        let engine = Play(
            Director(scenario, seed: seed), roster, genesis: layout.network.genesis,
            wiring: layout.nodes.map(\.wiring),
            validatorAddresses: layout.nodes.map { $0.signerKey?.publicKey.address },
            seed: seed, driver: .processes)
        try layout.writeAdmissionFiles(of: scenario)
        if !engine.disruptions.isEmpty { try cluster.laboratory.apply(.replace(engine.disruptions), at: Date()) }
        let crew = ProcessCrew(layout, control)
        let playing = Task { [config = layout.network.genesis.config] in
            defer { isOver.store(true, ordering: .relaxed) }
            return try await play(engine, crew, control, config: config)
        }
        do {
            defer { playing.cancel() }
            try await cluster.run(control) { [self] in stop() || isOver.load(ordering: .relaxed) }
        }
        if !stop() { outcome = try await playing.value }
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

    private func play(_ engine: Play, _ crew: ProcessCrew, _ control: ControlServer, config: ChainConfig) async throws
        -> Outcome
    {
        let status = try await started(control)
        let (start, date) = (ContinuousClock.now, Date())
        let keys = Array(DevAccounts.funded.prefix(scenario.load?.accounts ?? 0))
        let users: PlaybookUsers? = Workload(scenario, seed: options.seed ?? 1, keys: keys, config: config).map {
            PlaybookUsers($0, status, start: start)
        }
        let conductor = Conductor(engine, crew, users, start: start) { [tell] in tell(.event($0, second: $1)) }
        let helpers = [Task { _ = await users?.run() }, Task { await conductor.run(control, status.names) }]
        defer { for task in helpers { task.cancel() } }
        let (deaths, audit) = try await watch(conductor, control, status, start, users)
        let late: Report.Verdict? = try await playOvertime(control, status, start, users)
        var play = conductor.withPlay { $0 }
        let cases = status.nodes.flatMap { FaultReceiver.cases(in: "\(status.folder)/\($0.name)") }
        for var found in cases.sorted(by: { $0.at < $1.at }) {
            found.at -= date.timeIntervalSince1970
            play.watch.judge.blame.add(found)
        }
        let failures = deaths + conductor.failures
        return Outcome(verdicts: play.verdicts(audit, measured: [.noFailure(failures)]) + (late.map { [$0] } ?? []))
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

    /// Polls all nodes once a second, and passes each `Survey` to the engine.
    private func watch(
        _ conductor: Conductor, _ control: ControlServer, _ first: ControlReply, _ start: ContinuousClock.Instant,
        _ users: PlaybookUsers?
    ) async throws -> (failures: [String], TransactionAudit) {
        let surveyor = Surveyor(first, readsDetails: scenario.needsDetails)
        var logs = scenario.checks.contains(.warnings) ? LogWarnings(first) : nil
        var failures: [String] = []
        var second = 0.0
        while true {
            try await Task.sleep(
                until: start + .seconds(conductor.withPlay { $0.pollTime(in: second.rounded(.down) + 1) }))
            second = (ContinuousClock.now - start).inSeconds
            let status = try await control.reply(to: ControlRequest(.status))
            failures += status.obituaries.filter { !failures.contains($0) }
            var survey = await surveyor.survey(status, asking: conductor.withPlay(\.questions))
            survey.warnings = logs?.take()
            let wanted = conductor.withPlay { play in
                survey.readings.reduce(into: [Int: [UInt64]]()) { wanted, entry in
                    let heights = play.watch.judge.agreement.wanted(
                        of: entry.key, head: entry.value.height, final: entry.value.final)
                    wanted[entry.key] = Array(heights.prefix(Self.maxCompared))
                }
            }
            let hashes = await surveyor.hashes(at: wanted).sorted { $0.key < $1.key }
            let (decided, isOver, isSatisfied) = conductor.withPlay { play in
                for (node, blocks) in hashes {
                    for (height, hash) in blocks {
                        play.watch.judge.agreement.note(hash, height: height, of: node, at: second)
                    }
                }
                let before = play.milestones
                play.observe(survey, at: second)
                let decided = zip(before, play.milestones).filter { $0.outcome != $1.outcome }.map(\.1)
                return (decided, play.isOver || second >= scenario.seconds, play.isSatisfied)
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

    /// Waits for the remaining transactions, and returns the verdict on them; nil if the playbook has no `Overtime`.
    private func playOvertime(
        _ control: ControlServer, _ first: ControlReply, _ start: ContinuousClock.Instant, _ users: PlaybookUsers?
    ) async throws -> Report.Verdict? {
        guard var overtime = Overtime(scenario), let users else { return nil }
        let surveyor: Surveyor = Surveyor(first, readsDetails: false)
        while true {
            let survey: Survey = await surveyor.survey(try await control.reply(to: ControlRequest(.status)))
            let audit: TransactionAudit = await users.audit(survey, isFinal: false)
            let second: Double = (ContinuousClock.now - start).inSeconds
            guard overtime.continues(after: audit, at: second) else {
                return overtime.verdict(await users.audit(survey, isFinal: true))
            }
            tell(.survey(survey, second: second))
            try await Task.sleep(for: .seconds(1))
        }
    }
}

extension ControlReply {
    fileprivate var obituaries: [String] { nodes.compactMap { node in node.note.map { "\(node.name) died: \($0)" } } }
}
