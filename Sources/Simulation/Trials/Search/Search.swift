import Consensus
import Dispatch
import SansIO
import Synchronization

/// Looks for a schedule in which a consensus fails: systematic ones first, then variations of those that have reached rare states,
/// and forgeries all along. The same seed gives the same schedules, on any number of cores.
struct Search {
    /// A simple schedule that reaches a state.
    private struct Way {
        var schedule: Schedule
        var waves: [Wave]
        var state: Coverage.Visit
        /// The number of trials that have reached the state.
        var visits = 1
        /// The number of attempts to go on from it.
        var attempts = 0

        /// The lower, the sooner the search goes on from here.
        var rank: Double {
            (Double(attempts) + Double(visits).squareRoot()) / Double((1 + state.danger) * (1 + state.danger))
        }
        /// Twins, few validators and an early time leave most room for what comes next. A forgery needs no twins.
        var burden: (Int, Int, Int) {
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

    private let bench: Bench
    private let isGuided: Bool
    private var systematic: ArraySlice<Schedule>
    private var source: RandomSchedules
    /// The steps of four validators without faults.
    private let calm: [Wave]
    /// Those of all messages so far.
    private var kinds: Set<String> = []
    private var ways: [Way] = []
    private var places: [UInt64: Int] = [:]

    private static let batch = 32
    /// The number of steps at which systematic faults aim.
    private static let systematicSteps = 6

    /// - Parameter isGuided: if not, each schedule is drawn without a look at other trials.
    init(_ bench: Bench, seed: UInt64, isGuided: Bool) {
        (self.bench, self.isGuided) = (bench, isGuided)
        source = RandomSchedules(usesWeights: bench.usesWeights, random: NodeRandom(seed: seed))
        calm = bench.run(Schedule(healing: 8000)) { $0.hasCoverage = true }.coverage.waves
        let schedules = SystematicSchedules(
            waves: Array(calm.prefix(Self.systematicSteps)), usesWeights: bench.usesWeights)
        systematic = isGuided ? schedules.all[...] : []
    }

    /// Runs some more schedules, side by side.
    mutating func advance(by limit: Int) {
        let batch = (0..<min(limit, Self.batch)).map { next(tally.schedules + $0) }
        let outcomes = Mutex([Trial.Outcome](repeating: Trial.Outcome(), count: batch.count))
        DispatchQueue.concurrentPerform(iterations: batch.count) { [bench, isGuided] index in
            // Each further one would leave a thread that never ends.
            guard !outcomes.withLock({ $0[..<index].contains { $0.finding?.kind == .endless } }) else { return }
            let outcome = bench.run(batch[index].schedule) { terms in
                terms.hasCoverage = isGuided
                switch batch[index].stage {
                case .systematic, .random(nil): terms.readsDrivers = true
                case .random(let tug): terms.tug = tug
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
        tally.states = ways.count
    }

    private mutating func next(_ number: Int) -> (schedule: Schedule, stage: Stage) {
        guard isGuided else { return (source.fresh(), .random()) }
        source.waves = calm
        if number % 4 == 3 {
            guard source.random.below(4) > 0, let way = choose(isForged: source.random.below(2) == 0) else {
                return (source.forgeries(in: Schedule()), .forgeries)
            }
            source.waves = way.waves
            return (
                source.forgeries(in: way.schedule, since: way.state.time + (way.state.isForged ? 1 : -50)), .forgeries
            )
        }
        if let schedule = systematic.popFirst() {
            tally.systematic += 1
            return (schedule, .systematic)
        }
        let draw = source.random.below(10)
        guard draw > 0 else { return (source.fresh(), .random()) }
        let way = draw > 3 ? choose(isForged: false) : nil
        var schedule = way?.schedule ?? TugOfWar.setup(kinds: kinds.sorted(), &source.random)
        if draw < 9, let tug = TugOfWar(&schedule, at: way?.state.time ?? 0, random: &source.random) {
            return (schedule, .random(tug))
        }
        source.waves = way?.waves ?? calm
        return (source.variation(of: schedule, at: way?.state.time ?? 0), .random())
    }

    /// The best of some ways.
    private mutating func choose(isForged: Bool) -> Way? {
        let candidates = ways.indices.filter { ways[$0].state.isForged == isForged }
        guard !candidates.isEmpty else { return nil }
        let drawn = (0..<source.random.pick([4, 16, 64])).map { _ in source.random.pick(candidates) }
        let index = drawn.min { ways[$0].rank < ways[$1].rank } ?? 0
        ways[index].attempts += 1
        return ways[index]
    }

    private mutating func learn(_ schedule: Schedule, _ coverage: Coverage) {
        kinds.formUnion(coverage.waves.map(\.kind))
        for (state, visit) in coverage.states.sorted(by: { $0.key < $1.key }) {
            let way = Way(schedule: schedule, waves: coverage.waves, state: visit)
            guard let index = places[state] else {
                places[state] = ways.count
                ways.append(way)
                continue
            }
            ways[index].visits += 1
            // Equally simple ones take turns: they differ in who is faulty, and who knows what.
            guard way.burden < ways[index].burden || way.burden == ways[index].burden && source.random.below(3) == 0
            else { continue }
            (ways[index].schedule, ways[index].waves, ways[index].state) = (schedule, coverage.waves, visit)
        }
    }
}

/// Runs the trials of one consensus.
struct Bench: Sendable {
    let contender: Contender
    /// Whether the consensus declares blocks final.
    var needsFinality = false
    /// By the number of validators less one, without weights and with them.
    private let committees: [[Committee]]

    init(_ contender: Contender) {
        self.contender = contender
        committees = (1...Instances.maxValidators).map { count in
            [false, true].map { Committee(contender, validators: count, isWeighted: $0) }
        }
    }

    var usesWeights: Bool { contender.plugin.usesWeights }

    func run(_ schedule: Schedule, _ adjust: (inout Trial.Terms) -> Void = { _ in }) -> Trial.Outcome {
        // A chain without final blocks may go on for a round of its validators, and then stand.
        var terms = Trial.Terms(needsFinality: needsFinality, blocks: needsFinality ? 1 : UInt64(schedule.validators))
        adjust(&terms)
        let committee = committees[schedule.validators - 1][schedule.isWeighted ? 1 : 0]
        return Trial(schedule, committee.later(by: schedule.seed % 1000), terms).run()
    }
}
