import CGuard
import StarlingEngines
import StarlingEthCrypto
import StarlingSansIO
import StarlingStorage

/// One run of a schedule: the faults, the healing, and the recovery until all honest validators have new blocks.
///
/// Unchecked `Sendable`: a trial runs on one thread, and another reads it only after that thread has finished, trapped,
/// or hung in an engine.
final class Trial: @unchecked Sendable {
    struct Outcome: Sendable {
        /// The schedule, including the faults that were added during the run.
        var schedule = Schedule()
        var finding: Finding?
        /// The time from the healing until all honest validators had a new block, finalized if the consensus has
        /// finality.
        var recovery: Duration?
        /// Whether a finding was dropped, because more validators were Byzantine than the consensus tolerates.
        var isBeyondBound: Bool = false
        var hasFinalBlocks = false
        var forgeries = 0
        /// The most signature checks that one forgery caused in one event.
        var signatureChecks = 0
        var coverage = Coverage()
        var chart = ""
    }

    /// The settings of a trial.
    struct Options: Sendable {
        /// Whether new blocks count only if they are final.
        var needsFinality = false
        /// The number of new blocks that all honest validators need after the healing.
        var blocks: UInt64 = 1
        var hasCoverage = false
        /// Whether coverage includes the engines' stored properties.
        var readsEngineState = false
        var tug: TugOfWar?
        /// The maximum number of chart rows; 0 for no chart.
        var chartRows = 0
        /// Whether a trap terminates the process, with the runtime's backtrace.
        var isUnguarded = false
    }

    let network: TrialNetwork
    /// An additional observer of all events, besides the invariant checks.
    var observer: ((Replica, Observation) -> Void)?
    /// Ends the trial early, without a finding.
    var shouldStop: () -> Bool = { false }
    /// The limits on CPU time in seconds, and on the number of events.
    var limits = (seconds: 20, steps: 500_000)

    private let options: Options
    private let signatures = TrialSignatures()
    private let injector: FaultInjector
    private var invariants: ConsensusInvariants
    private var chart: SequenceChart?
    private var outcome = Outcome()
    /// Whether a head or a finalized block has changed since `recover` last checked.
    private var hasChanged = false
    /// The faulty validators that have been stopped since the healing.
    private var silenced: [Replica] = []

    init(_ schedule: Schedule, _ committee: Committee, _ options: Options) {
        self.options = options
        let faulty = schedule.faulty.validators
        network = TrialNetwork(committee, faulty: faulty, doubled: schedule.hasTwins ? faulty : [], seed: schedule.seed)
        injector = FaultInjector(schedule, network, signatures)
        invariants = ConsensusInvariants(signatures)
        injector.tug = options.tug
        outcome.coverage.readsEngineState = options.readsEngineState
        chart = options.chartRows > 0 ? SequenceChart(maxRows: options.chartRows) : nil
    }

    /// The liveness bound: how long the honest validators may take for each new block after the healing, in seconds of virtual time.
    /// It is the same for every schedule, so a consensus fails if its recovery time grows with the number of past faults.
    private static let livenessTimeout: Int = 180

    private var healing: Int { injector.schedule.healing }

    /// The maximum number of signatures that a node may check for one message or header.
    static func maxSignatureChecks(validators: Int) -> Int { 8 * validators + 32 }

    func run() -> Outcome {
        var ending = Int32(guard_returned)
        if options.isUnguarded {
            execute()
        } else {
            // The retained reference leaks if the thread traps, which keeps the trial alive.
            let body: @convention(c) (UnsafeMutableRawPointer) -> Void = {
                Unmanaged<Trial>.fromOpaque($0).takeRetainedValue().execute()
            }
            ending = guard_run(body, Unmanaged.passRetained(self).toOpaque(), Int32(limits.seconds))
        }
        switch Int(ending) {
        case guard_returned: break
        case guard_no_thread: execute()
        case guard_stuck:
            invariants.find(.endless, "a consensus engine or its rules hang at \(Words.time(network.elapsed))")
        default:
            invariants.find(
                .trap,
                "signal \(ending) crashes a consensus engine, its rules or a job at \(Words.time(network.elapsed))")
        }
        outcome.finding = outcome.isBeyondBound ? nil : invariants.finding
        outcome.hasFinalBlocks = invariants.hasFinalBlocks
        (outcome.schedule, outcome.forgeries) = (injector.schedule, injector.forger.made.count)
        outcome.chart = chart?.text(of: network, isStall: invariants.finding?.kind == .standstill) ?? ""
        if ending == guard_returned { network.end() }
        return outcome
    }

    private func execute() {
        Signature.standIn.withValue(signatures) {
            network.fate = { [injector] in injector.fate(of: $0, $1) }
            network.observer = { [unowned self] in note($1, at: $0) }
            network.begin()
            defer { outcome.isBeyondBound = isBeyondFaultBound }
            // Run in short slices, because `TugOfWar` can move the healing to one second from now.
            while network.elapsed < healing {
                guard !network.run(for: .milliseconds(min(500, healing - network.elapsed)), until: { isOver }) else {
                    return
                }
            }
            heal()
            recover()
            if invariants.finding == nil, options.tug == nil, let replica = network.replicas.first(where: \.isHonest) {
                invariants.checkLateSync(to: replica)
            }
        }
    }

    private func note(_ observation: Observation, at replica: Replica) {
        switch observation {
        case .headMoved, .finalized: hasChanged = true
        default: break
        }
        chart?.note(observation, at: replica)
        invariants.note(observation, at: replica)
        if options.hasCoverage, network.elapsed < healing + 1000 { outcome.coverage.note(observation, at: replica) }
        observer?(replica, observation)
        injector.note(observation)
    }

    /// Called after each event.
    private var isOver: Bool {
        if let (number, count) = signatures.takeChecks() {
            outcome.signatureChecks = max(outcome.signatureChecks, count)
            if count > Self.maxSignatureChecks(validators: network.committee.keys.count) {
                let forged = injector.forger.made[Int(number) - 1]
                invariants.find(
                    .cost, "a node checks \(count) signatures of one \(forged.kind): \(forged.forgery?.text ?? "")")
            }
        }
        if network.steps > limits.steps {
            invariants.find(
                .cost, "the nodes livelock: \(network.steps) events by \(Words.time(network.elapsed))")
        }
        return invariants.finding != nil || shouldStop()
    }

    /// Stops the twins. Stops the faulty validators too, unless the rules say that the chain needs them.
    private func heal() {
        let isNeeded = needsFaulty
        chart?.heal(at: network.elapsed)
        for replica in network.replicas where !replica.isHonest && (replica.isTwin || !isNeeded) {
            if !replica.isTwin { silenced.append(replica) }
            replica.observe(.suffered("falls silent"))
            replica.stop()
        }
        network.reconnect()
    }

    /// The validators after a block, as indices, and whether the faulty ones among them are within the bound.
    private func validators(after block: ChainHead, at replica: Replica) -> (
        members: [Int], needed: Int, isTolerated: Bool
    )? {
        guard let producers = replica.chain.producers(after: block) else { return nil }
        let members = producers.all.compactMap(network.committee.addresses.firstIndex)
        let model = network.committee.engine.faultModel
        return (members, producers.needed, model.tolerates(injector.schedule, among: members))
    }

    /// Whether the honest validators after some honest node's head are too few. Those that were voted out don't count.
    private var needsFaulty: Bool {
        guard !injector.schedule.faulty.isEmpty else { return false }
        return network.replicas.contains { replica in
            guard replica.isHonest, let set = validators(after: replica.chain.head, at: replica) else { return false }
            return !set.isTolerated || set.members.count { network.replicas[$0].isHonest } < set.needed
        }
    }

    /// Whether the finding is a conflict or a stall among validators whose set has shrunk so far that its Byzantine members
    /// exceed the bound. No consensus can prevent that.
    private var isBeyondFaultBound: Bool {
        guard injector.schedule.isByzantine else { return false }
        return network.replicas.filter(\.isHonest).contains { replica in
            let parent: ChainHead? =
                switch invariants.finding?.kind {
                case .conflict: invariants.forkPoint
                case .standstill: replica.chain.head
                default: nil
                }
            return parent.flatMap { validators(after: $0, at: replica) }?.isTolerated == false
        }
    }

    /// Restarts the faulty validators if a change of the validator set has made them necessary.
    private func recallFaulty() {
        guard hasChanged, !silenced.isEmpty, needsFaulty else { return }
        for replica in exchange(&silenced, with: []) {
            replica.observe(.suffered("is needed, and restarts"))
            replica.start()
        }
    }

    private func recover() {
        let honest = network.replicas.filter(\.isHonest)
        let (start, base) = (network.now, honest.map(\.chain.head.number).max() ?? 0)
        func height(_ replica: Replica) -> UInt64 {
            options.needsFinality ? replica.chain.finalized?.number ?? 0 : replica.chain.head.number
        }
        func hasReached(_ number: UInt64) -> Bool {
            recallFaulty()
            defer { hasChanged = false }
            guard hasChanged, honest.allSatisfy({ height($0) >= number }) else { return false }
            return options.needsFinality || honest.allSatisfy { $0.chain.head.hash == honest[0].chain.head.hash }
        }
        for number in base + 1...base + options.blocks {
            guard network.run(for: .seconds(Self.livenessTimeout), until: { isOver || hasReached(number) }) else {
                let states = honest.prefix(8).map { replica in
                    "\(replica.name) has " + MessageNames.words(for: replica.chain.head.header)
                        + (options.needsFinality ? ", final \(height(replica))" : "")
                }
                let what = options.needsFinality ? "new final block" : "new block"
                let text = "not all nodes have a \(what) in \(Self.livenessTimeout) s without faults: "
                return invariants.find(
                    .standstill,
                    text + (states + [invariants.lastFailureReport].compactMap(\.self)).joined(separator: "; "))
            }
            guard !isOver else { return }
            outcome.recovery = outcome.recovery ?? network.now - start
        }
    }
}
