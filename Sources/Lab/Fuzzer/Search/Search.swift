import Dispatch
import StarlingSansIO
import Synchronization

/// Searches for a schedule in which a consensus fails: systematic schedules first, then mutations of those that have
/// reached rare states, interleaved with forgeries. The same seed gives the same schedules, on any number of cores.
struct Search {
    /// A coverage state, and one of the simplest schedules known to reach it.
    private struct CorpusEntry {
        var schedule: Schedule
        var waves: [Wave]
        var state: Coverage.Visit
        /// The number of trials that have reached the state.
        var visits = 1
        /// The number of times that this entry was mutated.
        var attempts = 0

        /// Entries with a lower rank are mutated sooner.
        var rank: Double {
            (Double(attempts) + Double(visits).squareRoot()) / Double((1 + state.danger) * (1 + state.danger))
        }
        /// The sort key for simplicity, lowest first. Schedules with twins, few validators and an early visit leave the
        /// most options for further faults. For a forged state, schedules without twins are preferred.
        var complexity: (Int, Int, Int) {
            (schedule.hasTwins == state.isForged ? 1 : 0, schedule.validators, state.time / 2000)
        }
    }

    private enum Stage: Sendable {
        case systematic
        case random(TugOfWar? = nil)
        case forgeries
    }

    private(set) var tally = ConsensusVerdict.Tally()
    /// The first schedule for each kind of failure.
    private(set) var found: [(schedule: Schedule, finding: Finding, number: Int)] = []

    private let runner: TrialRunner
    private let isGuided: Bool
    private var systematic: ArraySlice<Schedule>
    private var source: RandomSchedules
    /// The protocol steps of a fault-free run with the fewest validators.
    private let baseline: [Wave]
    /// The message kinds seen so far.
    private var kinds: Set<String> = []
    private var corpus: [CorpusEntry] = []
    private var corpusIndices: [UInt64: Int] = [:]

    private static let batch = 32
    /// The number of steps that systematic faults target.
    private static let systematicSteps = 6

    /// - Parameter isGuided: if false, each schedule is generated independently of earlier trials.
    init(_ runner: TrialRunner, seed: UInt64, isGuided: Bool) {
        (self.runner, self.isGuided) = (runner, isGuided)
        source = RandomSchedules(model: runner.model, random: NodeRandom(seed: seed))
        baseline =
            runner.run(Schedule(validators: runner.model.sizes.lowerBound, healing: 8000)) { $0.hasCoverage = true }
            .coverage.waves
        let schedules = SystematicSchedules(
            waves: Array(baseline.prefix(Self.systematicSteps)), model: runner.model)
        systematic = isGuided ? schedules.all[...] : []
    }

    /// Runs the next batch of schedules in parallel.
    mutating func advance(by limit: Int) {
        let batch = (0..<min(limit, Self.batch)).map { next(tally.schedules + $0) }
        let outcomes = Mutex([Trial.Outcome](repeating: Trial.Outcome(), count: batch.count))
        DispatchQueue.concurrentPerform(iterations: batch.count) { [runner, isGuided] index in
            // Skip the rest after a hang, because each hang leaks a running thread.
            guard !outcomes.withLock({ $0[..<index].contains { $0.finding?.kind == .endless } }) else { return }
            let outcome = runner.run(runner.model.restricting(batch[index].schedule)) { options in
                options.hasCoverage = isGuided
                switch batch[index].stage {
                case .systematic, .random(nil): options.readsEngineState = true
                case .random(let tug): options.tug = tug
                case .forgeries: break
                }
            }
            outcomes.withLock { $0[index] = outcome }
        }
        for outcome in outcomes.withLock({ $0 }) {
            let schedule = outcome.schedule
            tally.add(outcome)
            if let finding = outcome.finding {
                if !found.contains(where: { $0.finding.kind == finding.kind }) {
                    found.append((schedule, finding, tally.schedules))
                }
            } else {
                learn(schedule, outcome.coverage)
            }
        }
        tally.states = corpus.count
    }

    private mutating func next(_ number: Int) -> (schedule: Schedule, stage: Stage) {
        guard isGuided else { return (source.fresh(), .random()) }
        source.waves = baseline
        if number % 4 == 3 {
            guard source.random.below(4) > 0, let entry = choose(isForged: source.random.below(2) == 0) else {
                return (source.forgeries(in: runner.model.base), .forgeries)
            }
            source.waves = entry.waves
            return (
                source.forgeries(in: entry.schedule, since: entry.state.time + (entry.state.isForged ? 1 : -50)),
                .forgeries
            )
        }
        if let schedule = systematic.popFirst() {
            tally.systematic += 1
            return (schedule, .systematic)
        }
        let draw = source.random.below(10)
        guard draw > 0 else { return (source.fresh(), .random()) }
        let entry = draw > 3 ? choose(isForged: false) : nil
        var schedule =
            entry?.schedule
            ?? TugOfWar.setup(validators: runner.model.sizes.lowerBound, kinds: kinds.sorted(), &source.random)
        if draw < 9, let tug = TugOfWar(&schedule, at: entry?.state.time ?? 0, random: &source.random) {
            return (schedule, .random(tug))
        }
        source.waves = entry?.waves ?? baseline
        return (source.variation(of: schedule, at: entry?.state.time ?? 0), .random())
    }

    /// Picks a corpus entry by tournament selection.
    private mutating func choose(isForged: Bool) -> CorpusEntry? {
        let candidates = corpus.indices.filter { corpus[$0].state.isForged == isForged }
        guard !candidates.isEmpty else { return nil }
        let drawn = (0..<source.random.pick([4, 16, 64])).map { _ in source.random.pick(candidates) }
        let index = drawn.min { corpus[$0].rank < corpus[$1].rank } ?? 0
        corpus[index].attempts += 1
        return corpus[index]
    }

    private mutating func learn(_ schedule: Schedule, _ coverage: Coverage) {
        kinds.formUnion(coverage.waves.map(\.kind))
        for (state, visit) in coverage.states.sorted(by: { $0.key < $1.key }) {
            let entry = CorpusEntry(schedule: schedule, waves: coverage.waves, state: visit)
            guard let index = corpusIndices[state] else {
                corpusIndices[state] = corpus.count
                corpus.append(entry)
                continue
            }
            corpus[index].visits += 1
            // Alternate among equally simple schedules, which differ in who is faulty and who has received what.
            guard
                entry.complexity < corpus[index].complexity
                    || entry.complexity == corpus[index].complexity && source.random.below(3) == 0
            else { continue }
            (corpus[index].schedule, corpus[index].waves, corpus[index].state) = (schedule, coverage.waves, visit)
        }
    }
}

/// Runs the trials of one consensus.
struct TrialRunner: Sendable {
    let engine: EngineUnderTest
    /// Whether the consensus declares blocks final.
    var needsFinality = false
    /// Indexed by the number of validators minus one, then by unweighted and weighted.
    private let committees: [[Committee]]

    init(_ engine: EngineUnderTest) {
        self.engine = engine
        committees = (1...Instances.maxValidators).map { count in
            [false, true].map { Committee(engine, validators: count, isWeighted: $0) }
        }
    }

    var model: FaultModel { engine.faultModel }

    func run(_ schedule: Schedule, _ adjust: (inout Trial.Options) -> Void = { _ in }) -> Trial.Outcome {
        // A chain without finality may stall only after each validator has had a turn.
        var options = Trial.Options(
            needsFinality: needsFinality, blocks: needsFinality ? 1 : UInt64(schedule.validators))
        adjust(&options)
        let committee = committees[schedule.validators - 1][schedule.isWeighted ? 1 : 0]
        return Trial(schedule, committee.later(by: schedule.seed % 1000), options).run()
    }
}
