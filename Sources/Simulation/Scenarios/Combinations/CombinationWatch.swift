import EthCrypto
import EthNode
import Faults
import Primitives

/// Checks the invariants of a `Combination`, using only what an operator can see.
///
/// It decides when progress is due, and passes that to a `Judge`. Its expectations follow from the configuration and
/// the faults, not from the connections that the nodes happen to have.
struct CombinationWatch {
    typealias Invariant = CombinationViolation.Invariant
    typealias Reading = CombinationSample.Reading

    /// The run's changes to the network so far.
    struct Circumstances {
        /// The number of nodes that have been started.
        var started: Int = 0
        var disruptions: [Disruption] = []
        var hadFault: Bool = false
        var hasVoted: Bool = false
        var hasBacklog: Bool = false
        /// The number of transactions that each sender has submitted.
        var submitted: [UInt64] = []
        /// The nodes that misbehave, or have done so. Nothing is expected of them.
        var faulty: Set<Int> = []
        /// The chain height at which each node was restored. The node can't know that it is up to date until it sees a
        /// later block.
        var restoredAt: [Int: UInt64] = [:]

        var honest: [Int] { (0..<started).filter { !faulty.contains($0) } }
        var running: [Int] { honest.filter { !disruptions.fault(of: $0).life.isDown } }
    }

    private enum Timer: Hashable {
        case vote
        case silent(Int), syncing(Int), stalled(Int), sameHead(Int), working(Int)
    }

    private static let maxVoteBlocks: Int = 60
    /// The seconds within which `/health` must report a stall (the node's own threshold is 60), and a recovery.
    private static let alarmSeconds: Int = 80
    private static let recoverySeconds: Int = 30

    private let network: CombinationNetwork
    private var evidence: [Invariant: String] = [:]
    private var timers: Timers<Timer> = .init()
    private var now: Int = 0
    private var heads: [Int: Hash32] = [:]
    private var judge: Judge
    private var backlogRounds: [UInt64: UInt64] = [:]
    /// The state of the chain when the newcomers started.
    private var syncTarget: Reading?
    private(set) var synced: Set<Int> = []
    /// The nodes that are connected to a quorum of validators by any path.
    private(set) var connected: [Int] = []
    /// The number of seconds for which a block has been due without one being produced.
    private(set) var stalledSeconds: Int = 0
    private(set) var haveVotesPassed: Bool = false

    init(_ network: CombinationNetwork) {
        self.network = network
        judge = Judge(Roster(nodes: network.nodes.count, signers: 0), depth: .max)
    }

    /// The first violation of each invariant.
    var violations: [CombinationViolation] {
        Invariant.allCases.compactMap { invariant in evidence[invariant].map { CombinationViolation(invariant, $0) } }
    }

    mutating func fail(_ invariant: Invariant, _ text: String) {
        if evidence[invariant] == nil { evidence[invariant] = "at \(now) s, \(text)" }
    }

    mutating func observe(_ sample: CombinationSample, _ state: Circumstances, at second: Int) {
        now = second
        for text in sample.failures { fail(.completion, text) }
        for (node, text) in sample.warnings { checkWarning(text, of: node, state) }
        connected = quorumComponent(sample, state)
        let best = sample.best(of: connected)
        stalledSeconds = checkChain(best, state)
        checkVotes(best, state)
        checkRounds(sample, state)
        if state.started > network.newcomers.lowerBound { checkNewcomers(sample, best) }
        let running = state.running
        checkSafety(sample, state)
        for node in state.honest {
            let reading = sample.readings[node]
            if age(.silent(node), while: reading == nil && running.contains(node)) > Liveness.patience {
                fail(.completion, "\(Roster.name(node)) doesn't respond")
            }
            let isMember = connected.contains(node) && (node <= network.gateway || synced.contains(node))
            let lag = Int(best?.height ?? 0) - Int(reading?.height ?? 0)
            judge.liveness.observe(node: node, height: reading?.height, lag: lag, isDue: isMember, at: now)
            let mustWait =
                reading?.isSuspended == true && state.restoredAt[node].map { best?.height ?? 0 <= $0 } == true
            checkHealth(
                of: node, reading,
                isWorking: isMember && !mustWait && lag <= 2 && stalledSeconds < Self.recoverySeconds / 2)
        }
        evidence[.progress] = judge.liveness.violations[.progress]
        evidence[.following] = judge.liveness.violations[.following]
        evidence[.inclusion] = judge.liveness.violations[.inclusion]
    }

    /// Returns how long `condition` has been true while `value` has stayed the same, in seconds or in units of `clock`.
    private mutating func age(_ timer: Timer, of value: UInt64? = 0, while condition: Bool, clock: Int? = nil) -> Int {
        timers.age(timer, of: value, while: condition, at: clock ?? now)
    }

    private func quorumComponent(_ sample: CombinationSample, _ state: Circumstances) -> [Int] {
        var rest = state.running
        // A node that is behind may have an outdated validator set.
        guard let validators = sample.best(of: rest)?.validators else { return [] }
        while let first = rest.first {
            let component = network.component(of: first, among: rest, state.disruptions)
            let present = component.compactMap(network.validatorAddress).count(where: validators.contains)
            if present >= network.quorum(of: validators.count) { return component }
            rest.removeAll(where: component.contains)
        }
        return []
    }

    /// Returns the number of seconds for which a block has been due.
    private mutating func checkChain(_ best: Reading?, _ state: Circumstances) -> Int {
        let hasUsers = connected.contains(network.gateway)
        let isDue = !network.has(.emptyBlockPeriod) || hasUsers && best?.hasMined(state.submitted) == false
        for (sender, count) in state.submitted.enumerated() {
            judge.liveness.observe(
                backlog: sender, mined: best?.nonces.dropFirst(sender).first, of: count, isDue: hasUsers, at: now)
        }
        return judge.liveness.observeChain(height: best?.height, isDue: isDue, at: now)
    }

    private mutating func checkVotes(_ best: Reading?, _ state: Circumstances) {
        let open = network.ballots.count { best?.validators.contains($0.subject) != $0.adds }
        haveVotesPassed = open == 0
        let isCast = state.hasVoted && best != nil && CombinationNetwork.voters.allSatisfy(connected.contains)
        if age(.vote, while: isCast && open > 0, clock: Int(best?.height ?? 0)) > Self.maxVoteBlocks {
            fail(.votes, "\(open) of \(network.ballots.count) changes haven't passed in \(Self.maxVoteBlocks) blocks")
        }
    }

    /// Once the backlog is mined without faults, checks that few of its blocks needed a round change: at most a tenth
    /// of them, or one if that is more.
    private mutating func checkRounds(_ sample: CombinationSample, _ state: Circumstances) {
        guard !state.hadFault else { return }
        guard !state.hasBacklog else {
            for reading in (0..<state.started).compactMap({ sample.readings[$0] }) {
                backlogRounds[reading.height] = reading.round
            }
            return
        }
        let late = backlogRounds.values.count { $0 > 0 }
        if late > max(1, backlogRounds.count / 10) {
            fail(.rounds, "\(late) of \(backlogRounds.count) blocks needed a round change")
        }
    }

    private mutating func checkNewcomers(_ sample: CombinationSample, _ best: Reading?) {
        if syncTarget == nil, best?.nonces.isEmpty == false { syncTarget = best }
        guard let target = syncTarget else { return }
        for node in network.newcomers where !synced.contains(node) {
            let reading = sample.readings[node]
            if let reading, reading.height >= target.height, reading.hasMined(target.nonces) {
                synced.insert(node)
            } else if age(.syncing(node), while: connected.contains(node)) > Liveness.longPatience {
                fail(
                    .newcomers,
                    "\(Roster.name(node)) is at block \(reading?.height ?? 0), without the state of block \(target.height)"
                )
            }
        }
    }

    private mutating func checkHealth(of node: Int, _ reading: Reading?, isWorking: Bool) {
        // With an empty-block period, only a node with a transaction knows that a block is due.
        let expectsBlock = !network.has(.emptyBlockPeriod) || reading?.hasPendingTransactions == true
        let stalled = age(.stalled(node), of: reading?.height, while: expectsBlock)
        let working = age(.working(node), while: isWorking && reading != nil && stalled < Self.recoverySeconds)
        // A reorganization brings a new block, even if the height stays the same.
        if exchange(&heads[node], with: reading?.hash) != reading?.hash { timers.reset(.sameHead(node)) }
        let waited = age(.sameHead(node), of: reading?.height, while: expectsBlock)
        if let problem = reading?.healthProblems.first {
            if working > Self.recoverySeconds { fail(.falseAlarm, "\(Roster.name(node)) reports: \(problem)") }
        } else if waited > Self.alarmSeconds {
            fail(.missedAlarm, "\(Roster.name(node)) is healthy after \(waited) s without a block")
        }
    }

    private mutating func checkSafety(_ sample: CombinationSample, _ state: Circumstances) {
        for node in state.honest {
            guard let reading = sample.readings[node] else { continue }
            if network.has(.qbft) {
                judge.agreement.note(reading.hash, height: reading.height, of: node, at: Double(now))
            }
            if reading.padding > 0 {
                fail(
                    .authenticity,
                    "\(Roster.name(node)) has \(reading.padding) unsigned bytes in block \(reading.height)")
            }
            for (peer, label) in reading.offences {
                guard let other = network.nodes.firstIndex(where: { $0.key.publicKey.nodeID == peer }) else {
                    fail(.penalties, "\(Roster.name(node)) penalizes an unknown peer for \(label)")
                    continue
                }
                guard !state.faulty.contains(other) else { continue }
                judge.blame.add(Blame.Case(kind: .judgement, by: node, of: other, offence: label, at: Double(now)))
            }
        }
        if let conflict = judge.agreement.conflict { evidence[.agreement] = "\(conflict)" }
        if let broken = judge.noPenalties.first(where: { !$0.holds }) { evidence[.penalties] = broken.found }
    }

    private mutating func checkWarning(_ text: String, of node: Int, _ state: Circumstances) {
        // In a key rotation, this warning is correct for the new key before the vote, and for the old key after it.
        let isRotated =
            network.has(.votes)
            && (node == CombinationNetwork.candidate || node == CombinationNetwork.retiree && state.hasVoted)
        if isRotated, text.contains(Standstill.awaitsVote) { return }
        if !state.hadFault { fail(.warnings, "\(Roster.name(node)) logs: \(text)") }
    }
}
