import Chain
import Faults
import Files
import Foundation
import Networks
import SansIO
package import Scenarios
import Synchronization

/// One run of a playbook: a scenario that is played on a new cluster instead of in the simulator.
///
/// The scenario's clock starts when all nodes respond.
package final class PlaybookRun: Sendable {
    /// A progress event for the user.
    package enum News: Sendable {
        case started(folder: String, page: String?)
        /// A fault begins or ends, or an expectation is decided.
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
        let config: ChainConfig = cluster.layout.network.genesis.config
        let playing = Task {
            defer { isOver.store(true, ordering: .relaxed) }
            return try await play(control, config: config)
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

    private func play(_ control: ControlServer, config: ChainConfig) async throws -> Outcome {
        let status = try await started(control)
        let (start, date) = (ContinuousClock.now, Date())
        async let conducted: Void = conduct(control, status.names, start)
        let keys = Array(DevAccounts.funded.prefix(scenario.load?.accounts ?? 0))
        let users: PlaybookUsers? = Workload(scenario, seed: options.seed ?? 1, keys: keys, config: config).map {
            PlaybookUsers($0, status, start: start)
        }
        let sending: Task<Void, Never> = Task { await users?.run() }
        defer { sending.cancel() }
        var (checks, failures, audit) = try await watch(control, status, start, users)
        try await conducted
        let late: Report.Verdict? = try await playOvertime(control, status, start, users)
        let cases = status.nodes.flatMap { FaultReceiver.cases(in: "\(status.folder)/\($0.name)") }
        for var found in cases.sorted(by: { $0.at < $1.at }) {
            found.at -= date.timeIntervalSince1970
            checks.judge.blame.add(found)
        }
        return Outcome(
            verdicts: checks.safety + [.noFailure(failures)] + checks.liveness + checks.inclusion(audit)
                + checks.expectations + (late.map { [$0] } ?? []))
    }

    /// Waits until all nodes respond. `LocalCluster` enforces the timeout.
    private func started(_ control: ControlServer) async throws -> ControlReply {
        while true {
            try await Task.sleep(for: .milliseconds(100))
            guard let status = try? await control.reply(to: ControlRequest(.status)) else { continue }
            guard status.obituaries.isEmpty else { throw ClusterError.died(status.obituaries) }
            guard status.nodes.allSatisfy({ $0.height != nil }) else { continue }
            tell(.started(folder: status.folder, page: status.page))
            return status
        }
    }

    /// Starts and ends the scenario's faults on schedule.
    private func conduct(_ control: ControlServer, _ roster: Roster, _ start: ContinuousClock.Instant) async throws {
        var director = Director(scenario, seed: options.seed ?? 1)
        var agenda = Agenda(director.cues)
        while let (second, cue) = agenda.next(until: scenario.seconds) {
            try await Task.sleep(until: start + .seconds(second))
            let before = director.disruptions
            let running = (0..<scenario.nodes).map { !before.fault(of: $0).life.isDown }
            for (at, next) in director.follow(cue, at: second, running: running) { agenda.add(next, at: at) }
            _ = try await control.reply(to: ControlRequest(.replace(director.disruptions)))
            for line in director.disruptions.news(since: before, roster) { tell(.event(line, second: second)) }
        }
    }

    /// Polls all nodes once a second, and evaluates the scenario's checks on each `Survey`.
    private func watch(
        _ control: ControlServer, _ first: ControlReply, _ start: ContinuousClock.Instant, _ users: PlaybookUsers?
    ) async throws -> (ScenarioWatch, failures: [String], TransactionAudit) {
        var checks = ScenarioWatch(scenario, first.names)
        let surveyor = Surveyor(first)
        var (second, failures) = (0.0, [String]())
        var audit: TransactionAudit = TransactionAudit()
        while second < scenario.seconds, !checks.isSatisfied || !audit.unmined.isEmpty {
            try await Task.sleep(until: start + .seconds(min(second.rounded(.down) + 1, scenario.seconds)))
            second = (ContinuousClock.now - start).inSeconds
            let status = try await control.reply(to: ControlRequest(.status))
            failures += status.obituaries.filter { !failures.contains($0) }
            let survey = await surveyor.survey(status)
            var wanted: [Int: [UInt64]] = [:]
            for (node, reading) in survey.readings {
                let heights = checks.judge.agreement.wanted(of: node, head: reading.height, final: reading.final)
                wanted[node] = Array(heights.prefix(Self.maxCompared))
            }
            for (node, blocks) in await surveyor.hashes(at: wanted).sorted(by: { $0.key < $1.key }) {
                for (height, hash) in blocks { checks.judge.agreement.note(hash, height: height, of: node, at: second) }
            }
            let before = checks.expectations
            checks.observe(survey, at: second)
            for (old, new) in zip(before, checks.expectations) where old.outcome != new.outcome {
                tell(.event((new.holds ? "holds   " : "BROKEN  ") + new.name, second: second))
            }
            tell(.survey(survey, second: second))
            guard let users, checks.isSatisfied || second >= scenario.seconds else { continue }
            audit = await users.audit(survey, isFinal: second >= scenario.seconds)
        }
        return (checks, failures, audit)
    }

    /// Waits for the remaining transactions, and returns the verdict on them; nil if the playbook has no `Overtime`.
    private func playOvertime(
        _ control: ControlServer, _ first: ControlReply, _ start: ContinuousClock.Instant, _ users: PlaybookUsers?
    ) async throws -> Report.Verdict? {
        guard var overtime = Overtime(scenario), let users else { return nil }
        let surveyor: Surveyor = Surveyor(first)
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
