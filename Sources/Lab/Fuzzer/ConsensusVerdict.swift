import Dispatch
public import StarlingEngines
import Synchronization

/// The result of fuzzing a consensus engine (docs/guides/fuzzer.md). In a test:
///
///     let verdict = ConsensusVerdict(of: Rotation.self, schedules: 500)
///     #expect(verdict.holds, "\(verdict)")
///
/// The fuzzer needs only the engine's type. A trap in the engine is reported as a failure, and doesn't terminate the
/// process.
public struct ConsensusVerdict: Sendable {
    /// A schedule in which the consensus fails.
    public struct Failure: Hashable, Sendable {
        /// The kinds of failure.
        public enum Kind: String, Hashable, Sendable, CaseIterable {
            case conflict = "conflicting finalized blocks"
            case blame = "an honest validator is penalized"
            case standstill = "the chain stalls"
            case trap = "a node crashes"
            case disagreement = "nodes disagree on validity"
            case unsignedBlock = "anyone can produce a block"
            case unchecked = "unverified signatures are accepted"
            case cost = "the work is unbounded"
            case endless = "a call never returns"
        }

        /// The kind of failure.
        public let kind: Kind
        /// A one-sentence description of the violation.
        public let finding: String
        /// The minimized schedule, as human-readable steps.
        public let steps: [String]
        /// The sequence chart of these steps.
        public let chart: String
        /// The options with which the `fuzz` command reproduces it.
        public let options: [String]
        /// The number of schedules that it took to find it.
        public let number: Int
    }

    /// The search's budget and settings.
    package struct Plan: Sendable {
        /// The total time budget; nil for no limit.
        package var time: Duration?
        package var schedules = Int.max
        /// The number of schedules that run even if the time is up.
        package var requiredSchedules: Int = 0
        package var seed: UInt64 = 1
        /// The validator counts, besides four, for which performance is measured.
        package var sizes = [7, 25, 100]
        /// Whether the search is coverage-guided instead of purely random.
        package var isGuided = true
        /// Whether to look for other kinds of failures after the first one.
        package var keepsGoing = false
        /// Polled from any thread. Once it is true, the search stops and keeps its results so far.
        package var isInterrupted: @Sendable () -> Bool = { false }

        package init() {}

        /// Returns a check for whether the run is interrupted or past the deadline.
        fileprivate func isOver(at deadline: ContinuousClock.Instant?) -> @Sendable () -> Bool {
            { isInterrupted() || deadline.map { ContinuousClock.now > $0 } ?? false }
        }
    }

    /// Statistics over all trials of a search.
    package struct Tally: Sendable {
        package internal(set) var schedules = 0
        var systematic = 0
        var states = 0
        var beyondBound: Int = 0
        var forgeries = 0
        var signatureChecks = 0
        var recoveries: [Duration] = []

        /// The schedules whose result counts.
        var judged: Int { schedules - beyondBound }

        mutating func add(_ outcome: Trial.Outcome) {
            schedules += 1
            beyondBound += outcome.isBeyondBound ? 1 : 0
            forgeries += outcome.forgeries
            signatureChecks = max(signatureChecks, outcome.signatureChecks)
            if let recovery = outcome.recovery { recoveries.append(recovery) }
        }
    }

    /// The name of the consensus.
    public let title: String
    /// One failure for each kind that was found.
    public private(set) var failures: [Failure] = []
    /// The performance with 4, 7, 25 and 100 validators, as far as time allowed.
    public private(set) var paces: [Pace] = []
    /// Whether the consensus finalizes blocks. If not, the only safety check is that no honest validator is penalized.
    public private(set) var hasFinalBlocks = false
    package private(set) var tally = Tally()
    /// Whether `Plan.isInterrupted` cut the run short.
    package private(set) var wasInterrupted: Bool = false

    /// The number of schedules below which a search without a failure is inconclusive: some bugs take thousands to find.
    package static let minSchedules: Int = 2000

    /// Whether a failure was found, or enough schedules ran to report a pass.
    package var isConclusive: Bool { !holds || tally.judged >= Self.minSchedules }

    /// Whether no failure was found.
    public var holds: Bool { failures.isEmpty }

    /// The time from the healing of the network until all honest validators had a new block, finalized if the consensus
    /// has finality.
    public var recovery: Percentiles? { Percentiles(tally.recoveries) }

    /// The fraction of the time budget that is reserved for measuring performance.
    private static let paceShare = 0.2

    /// Runs a number of schedules on all cores, and measures performance with four validators. The same seed gives the
    /// same result.
    public init(of consensus: any ConsensusPlugin.Type, schedules: Int, seed: UInt64 = 1) {
        var plan = Plan()
        (plan.schedules, plan.seed, plan.sizes) = (schedules, seed, [])
        self.init(of: EngineUnderTest(consensus), plan)
    }

    /// - Parameter progress: called periodically with the completed fraction and a status text.
    package init(of engine: EngineUnderTest, _ plan: Plan, progress: (Double, String) -> Void = { _, _ in }) {
        let start = ContinuousClock.now
        title = engine.plugin.title
        defer { wasInterrupted = plan.isInterrupted() }
        let firstDeadline: ContinuousClock.Instant? = plan.time.map { start + max($0 * Self.paceShare, .seconds(5)) }
        guard let runner = begin(engine, until: plan.isOver(at: firstDeadline)) else { return }
        var search = Search(runner, seed: plan.seed, isGuided: plan.isGuided)
        let searchTime = plan.time.map { $0 * (plan.sizes.isEmpty ? 1 : 1 - Self.paceShare) }
        // Stop after a trap or a hang, because each one leaks a thread.
        while !plan.isInterrupted(), search.tally.schedules < plan.schedules,
            searchTime.map({ start.duration(to: .now) < $0 }) ?? true
                || search.tally.judged < plan.requiredSchedules,
            search.found.allSatisfy({ plan.keepsGoing && ![.trap, .endless].contains($0.finding.kind) })
        {
            search.advance(by: plan.schedules - search.tally.schedules)
            var done = plan.time.map { start.duration(to: .now) / $0 } ?? 0
            if plan.requiredSchedules > 0 {
                done = min(done, (1 - Self.paceShare) * Double(search.tally.schedules) / Double(plan.requiredSchedules))
            }
            let text = "\(Words.count(search.tally.schedules)) schedules, \(Words.count(search.tally.states)) states"
            progress(max(done, Double(search.tally.schedules) / Double(plan.schedules)), text)
        }
        tally = search.tally
        for (schedule, finding, number) in search.found.prefix(plan.keepsGoing ? .max : 1) {
            progress(1, "minimizing a failure")
            let attempts = finding.kind == .endless ? 0 : finding.kind == .trap ? 100 : 400
            let smallest: Schedule = runner.shrink(
                schedule, failing: finding.kind, attempts: attempts, until: plan.isInterrupted)
            add(finding, in: smallest, number: number, runner)
        }
        let sizes = plan.sizes.filter { size in !paces.contains { $0.validators == size } }
        guard holds, !sizes.isEmpty, !plan.isInterrupted() else { return }
        progress(1 - Self.paceShare, "measuring performance")
        measure(engine, sizes, until: plan.isOver(at: plan.time.map { .now + $0 * Self.paceShare }))
    }

    /// Reproduces one schedule, given as the text in a failure report.
    ///
    /// - Parameter isUnguarded: whether a trap terminates the process, with the runtime's backtrace.
    /// - Returns: the failure, or nil and the chart.
    package static func `repeat`(
        _ text: String, with engine: EngineUnderTest, isUnguarded: Bool = false
    ) throws(ScheduleError) -> (failure: Failure?, chart: String) {
        guard let schedule = Schedule(text) else { throw ScheduleError(description: "it isn't a schedule") }
        if let why = engine.faultModel.violation(by: schedule) { throw ScheduleError(description: why) }
        var runner = TrialRunner(engine)
        runner.needsFinality = runner.run(runner.model.base) { $0.blocks = 30 }.hasFinalBlocks
        let outcome = runner.run(schedule) { ($0.chartRows, $0.isUnguarded) = (1000, isUnguarded) }
        guard !outcome.isBeyondBound else {
            throw ScheduleError(description: "the validator set shrinks until the faulty validators exceed the bound")
        }
        return (outcome.finding.map { Failure($0, schedule, chart: outcome.chart, number: 1) }, outcome.chart)
    }

    /// Runs a few validators without faults, which shows whether the consensus finalizes blocks.
    ///
    /// - Returns: nil if that run fails.
    private mutating func begin(_ engine: EngineUnderTest, until isOver: @escaping @Sendable () -> Bool) -> TrialRunner?
    {
        var runner = TrialRunner(engine)
        let baseline = runner.run(runner.model.base) { $0.blocks = 30 }
        (hasFinalBlocks, runner.needsFinality) = (baseline.hasFinalBlocks, baseline.hasFinalBlocks)
        if let finding = baseline.finding {
            var schedule = runner.model.base
            schedule.healing = finding.kind == .standstill ? 30_000 : 0
            add(finding, in: schedule, number: 0, runner)
        } else {
            measure(engine, [runner.model.sizes.lowerBound], until: isOver)
        }
        return holds ? runner : nil
    }

    private mutating func measure(
        _ engine: EngineUnderTest, _ sizes: [Int], until isOver: @escaping @Sendable () -> Bool
    ) {
        let results = Mutex([(pace: Pace, outcome: Trial.Outcome)]())
        let largestFirst = sizes.sorted(by: >)
        DispatchQueue.concurrentPerform(iterations: sizes.count) { [hasFinalBlocks] index in
            let result = PaceMeter.measure(
                engine, validators: largestFirst[index], needsFinality: hasFinalBlocks, until: isOver)
            results.withLock { $0.append(result) }
        }
        for (pace, outcome) in results.withLock({ $0 }).sorted(by: { $0.pace.validators < $1.pace.validators }) {
            paces.append(pace)
            guard let finding = outcome.finding, holds else { continue }
            let options = ["--schedules", "0", "--validators", "\(pace.validators)"]
            let step = "\(pace.validators) validators run without faults, on links of 20 to 80 ms."
            failures.append(
                Failure(
                    kind: finding.kind, finding: finding.text, steps: [step], chart: "", options: options, number: 0))
        }
    }

    private mutating func add(_ finding: Finding, in schedule: Schedule, number: Int, _ runner: TrialRunner) {
        let outcome = finding.kind == .endless ? nil : runner.run(schedule) { $0.chartRows = 60 }
        failures.append(Failure(outcome?.finding ?? finding, schedule, chart: outcome?.chart ?? "", number: number))
    }
}

extension ConsensusVerdict.Failure {
    fileprivate init(_ finding: Finding, _ schedule: Schedule, chart: String, number: Int) {
        self.init(
            kind: finding.kind, finding: finding.text, steps: schedule.steps, chart: chart,
            options: ["--repeat", "\(schedule)"], number: number)
    }
}

/// The reason why a text can't be run as a schedule, as a clause.
package struct ScheduleError: Error, CustomStringConvertible {
    package let description: String
}
