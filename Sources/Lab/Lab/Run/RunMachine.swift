package import StarlingBlocks
package import StarlingFaults
package import StarlingPrimitives

/// One run of a scenario or playbook, as a sans-IO state machine. The simulator and a cluster of processes drive it.
///
/// A driver performs the actions, calls `follow` at the scheduled times, and passes a `Survey` about once a second.
/// Everything that the file promises gets a verdict, and what hasn't happened is inconclusive.
package struct RunMachine: Sendable {
    package enum Action: Sendable {
        /// Call `follow` at this time.
        case schedule(FaultSchedule.Event, at: Double)
        /// Replaces the active faults. `restartsAll` includes the nodes that a disk failure has crashed.
        case disrupt([Disruption], restartsAll: Bool)
        case perform(NodeAction)
        /// The users of the `transactions` section send no new transactions.
        case endLoad
    }

    package var watch: ScenarioWatch
    private var operatorWatch: OperatorWatch
    private var state: RunState
    private var sequence: StepSequence
    /// The time by which all of the file's own times have passed.
    private let plannedEnd: Double
    private var stepsEndedAt: Double?

    /// - Parameters:
    ///   - roster: the names of all nodes, including those of other execution clients that take part.
    ///   - validatorAddresses: the address of each node's validator key.
    package init(
        _ faultSchedule: FaultSchedule, _ roster: Roster, genesis: Genesis, wiring: [Wiring],
        validatorAddresses: [Address?],
        seed: UInt64, driver: Driver
    ) {
        let scenario = faultSchedule.scenario
        watch = ScenarioWatch(scenario, roster, config: genesis.config)
        operatorWatch = OperatorWatch(scenario, wiring)
        state = RunState(
            roster: roster, validatorAddresses: validatorAddresses, faultSchedule: faultSchedule,
            submitter: Submitter(genesis, seed: seed, driver: driver))
        sequence = StepSequence(scenario.steps, patience: Liveness.longPatience * scenario.patienceScale)
        plannedEnd = scenario.plannedEnd
        state.actions = faultSchedule.events.map { .schedule($1, at: $0) }
    }

    /// The scenario as it has happened so far: it includes the faults that steps have begun.
    package var record: Scenario { state.scenario }
    package var disruptions: [Disruption] { state.faultSchedule.disruptions }
    /// The nodes that a step has made misbehave. Surveys omit them.
    package var faulty: Set<Int> { state.faulty }
    /// What the next survey must answer.
    package var questions: Set<Survey.Question> { sequence.questions }
    package func writes(of node: Int) -> DiskFaults { state.faultSchedule.writes(of: node) }

    package mutating func takeActions() -> [Action] { exchange(&state.actions, with: []) }

    /// The time of the poll in a whole second.
    ///
    /// For steps, its place in the second varies. Otherwise each poll might fall into the moment in which a new block
    /// spreads, and a condition such as `lag == 0` would never be seen.
    package func pollTime(in second: Double) -> Double {
        min(record.seconds, second + (record.steps.isEmpty ? 0 : second.truncatingRemainder(dividingBy: 5) / 10))
    }

    /// Begins or ends a fault.
    ///
    /// - Parameter running: whether each node that has started so far is running.
    package mutating func follow(_ event: FaultSchedule.Event, at now: Double, running: [Bool]) {
        let events = state.faultSchedule.follow(event, at: now, running: running)
        state.hadFault = true
        state.actions += events.map { .schedule($1, at: $0) }
        state.actions.append(.disrupt(disruptions, restartsAll: state.faultSchedule.restartsAll(event)))
    }

    /// Records the result of a node action.
    ///
    /// - Parameter refusal: why the action wasn't performed; nil if it was.
    package mutating func complete(_ id: Int, refusal: String?) { state.results.updateValue(refusal, forKey: id) }

    /// Evaluates the checks on a poll of the honest nodes, and advances the steps.
    package mutating func observe(_ survey: Survey, at second: Double) {
        state.survey = survey
        state.now = second
        state.highest = max(state.highest, survey.highest)
        if record.needsDetails { operatorWatch.observe(&state) }
        watch.observe(state.survey, at: second)
        guard !record.steps.isEmpty else { return }
        if stepsEndedAt == nil, second >= record.startWithin {
            sequence.advance(&state, hasPlannedEvents: second <= plannedEnd)
        }
        if stepsEndedAt == nil, sequence.isFinished {
            stepsEndedAt = second
            if record.load?.until ?? 0 > second, !record.given.contains("transactions.until") { state.endLoad() }
        }
        watch.update(record)
        // Without finality, restored validators may build a long branch, which is abandoned once they meet the others.
        state.noteRejoined()
        watch.invariants.agreement.allowsDeepReorganizations =
            (!state.rejoining.isEmpty || sequence.isReorganizing) && stepsEndedAt == nil
    }

    /// Whether the run may end now, if no transaction is still missing.
    package var isSatisfied: Bool {
        record.endsEarly && state.now > max(plannedEnd, record.leastForInclusion)
            && (watch.verdicts + operatorWatch.verdicts + promises).allSatisfy(\.holds)
    }

    /// Whether the run must end now, because a step has failed, or the network has had its time to recover after the last.
    package var isOver: Bool {
        guard !sequence.hasFailed, !operatorWatch.hasStalled || record.steps.isEmpty else { return true }
        guard record.endsEarly, let stepsEndedAt else { return false }
        let leasts = [
            record.leastForInclusion, record.leastForProgress, record.leastForLag + (record.limits.offlineSeconds ?? 0),
        ]
        let end = (leasts + record.expectations.map { $0.at + $0.assertion.seconds }).reduce(
            max(stepsEndedAt, plannedEnd), max)
        return state.now > end + Double(Liveness.longPatience)
    }

    /// The verdicts that are decided one by one during the run: those of the steps, the assertions and the hard fork.
    package var milestones: [Report.Verdict] { sequence.verdicts + watch.expectations + watch.fork }

    private var promises: [Report.Verdict] { milestones + state.faultSchedule.verdicts(state.roster) }

    /// Returns the one list from which the text, the JUnit report and the exit status come.
    ///
    /// - Parameter measured: the verdicts on what only the driver can observe.
    package func verdicts(_ audit: TransactionAudit, measured: [Report.Verdict]) -> [Report.Verdict] {
        let (safety, liveness) = (measured.filter { $0.kind == .safety }, measured.filter { $0.kind == .liveness })
        let all =
            watch.safety + safety + operatorWatch.verdicts + sequence.verdicts + watch.liveness + liveness
            + watch.inclusion(audit) + watch.expectations + watch.fork + state.faultSchedule.verdicts(state.roster)
        let unchecked = record.given.filter { $0.hasPrefix("limits.") }.subtracting(all.flatMap(\.limitKeys))
        let reason =
            state.submitter.driver == .processes
            ? "processes can't show it, or the file lacks what it applies to" : "the file lacks what it applies to"
        let explained = all.map { verdict in
            var verdict = verdict
            if sequence.hasFailed, verdict.found.hasPrefix("too short") { verdict.found = "not run: a step has failed" }
            return verdict
        }
        return explained + unchecked.sorted().map { .notRun($0, because: reason) }
    }
}
