import StarlingEthNode
import StarlingFaults
import StarlingPrimitives

/// A check that a playbook asks for in its `checks` section.
package enum Check: String, CaseIterable, Sendable {
    case padding, quorum, health, warnings, rounds

    var needsQBFT: Bool { self == .padding || self == .rounds }
}

/// Evaluates the `Check` values of a playbook, using only what an operator can see.
struct OperatorWatch {
    /// The claims of the checks. The raw values are their names in reports.
    enum Invariant: String, CaseIterable {
        case authenticity = "nodes store only authenticated bytes"
        case progress = "the chain advances whenever a quorum is connected"
        case following = "every connected node follows the chain"
        case health = "/health reports stalled nodes as unhealthy, and working ones as healthy"
        case warnings = "no node logs a warning before the first fault"
        case rounds = "without faults, a backlog is mined in round 0"

        var check: Check {
            switch self {
            case .authenticity: .padding
            case .progress, .following: .quorum
            case .health: .health
            case .warnings: .warnings
            case .rounds: .rounds
            }
        }
    }

    private enum Timer: Hashable {
        case silent(Int), stalled(Int), sameHead(Int), working(Int)
    }

    /// The seconds within which `/health` must report a stall (the node's own threshold is 60), and a recovery.
    private static let alarmSeconds: Int = 80
    private static let recoverySeconds: Int = 30

    private let checks: [Check]
    private let skipsEmptyBlocks: Bool
    private let possiblePeers: [[Int]]?
    private var liveness: Liveness = .init()
    private var timers: Timers<Timer> = .init()
    private var now: Int = 0
    private var highest: UInt64 = 0
    private var heads: [Int: Hash32] = [:]
    /// The late nodes that haven't synced yet. Nothing is expected of them until they have.
    private var joining: Set<Int>
    private var backlogRounds: [UInt64: UInt64] = [:]
    /// The first violation of each invariant, and the number of its observations.
    private var evidence: [Invariant: String] = [:]
    private var counts: [Invariant: Int] = [:]

    init(_ scenario: Scenario, _ wiring: [Wiring]) {
        checks = scenario.checks
        skipsEmptyBlocks = scenario.emptyPeriod ?? 0 > 0
        possiblePeers = scenario.needsDetails ? wiring.possiblePeers : nil
        joining = scenario.members.late
        liveness.scale = scenario.patienceScale
    }

    var verdicts: [Report.Verdict] {
        Invariant.allCases.filter { checks.contains($0.check) }.map { invariant in
            let (count, found) = (counts[invariant] ?? 0, evidence[invariant])
            var verdict = Report.Verdict.safe(invariant.rawValue, found == nil, found ?? "\(count) observations", "")
            if invariant.check == .quorum || invariant == .rounds { verdict.kind = .liveness }
            return verdict.needing(count, "observations")
        }
    }

    /// Whether the `quorum` check has failed.
    var hasStalled: Bool { checks.contains(.quorum) && evidence[.progress] ?? evidence[.following] != nil }

    /// Evaluates the last survey, and sets its `connected` nodes and the run's `stalledSeconds`.
    mutating func observe(_ state: inout RunState) {
        now = Int(state.now)
        // Expectations follow from the wiring and the faults, not from the connections that nodes happen to have.
        let links = Connectivity(topology: possiblePeers, faults: state.faultSchedule.disruptions)
        state.survey.findQuorum(
            among: links.components(of: Array(state.survey.silent.union(state.survey.readings.keys))))
        let survey = state.survey
        joining = joining.filter { !survey.isSynced($0) }
        // With degraded links, wrong clocks or full disks, even a connected quorum may stall.
        let connected = state.faultSchedule.isImpairing ? [] : survey.connected ?? []
        let best = survey.best(of: connected)
        let hasWork = connected.contains {
            survey.readings[$0]?.hasPendingTransactions == true && state.scenario.isGateway($0)
        }
        let isBacklogged = best?.nonces.map(state.submitter.hasUnmined) ?? false
        let isDue =
            !skipsEmptyBlocks || hasWork || isBacklogged && state.scenario.gateways.allSatisfy(connected.contains)
        state.stalledSeconds = liveness.observeChain(height: best?.height, isDue: isDue, at: now)
        // A block may follow its transaction before a poll has seen that it was due.
        note(.progress, if: best != nil && isDue || best?.height ?? 0 > highest)
        highest = max(highest, best?.height ?? 0)
        for node in 0..<state.scenario.nodes {
            let reading = survey.readings[node]
            let isMember = connected.contains(node) && !joining.contains(node)
            let lag = Int(best?.height ?? 0) - Int(reading?.height ?? 0)
            liveness.observe(node: node, height: reading?.height, lag: lag, isDue: isMember, at: now)
            note(.following, if: isMember && reading != nil)
            let mustWait =
                reading?.isSuspended == true && state.restoredAt[node].map { best?.height ?? 0 <= $0 } == true
            let isWorking = isMember && !mustWait && lag <= 2 && state.stalledSeconds < Self.recoverySeconds / 2
            checkHealth(of: node, reading, isWorking: isWorking)
            checkPadding(of: node, reading)
            if timers.age(.silent(node), while: survey.silent.contains(node), at: now) > Liveness.patience {
                fail(.following, "\(Roster.name(node)) doesn't respond")
            }
        }
        evidence[.progress] = liveness.violations[.progress]
        evidence[.following] = evidence[.following] ?? liveness.violations[.following]
        guard !state.hadFault else { return }
        checkWarnings(state)
        checkRounds(state)
    }

    private mutating func note(_ invariant: Invariant, if isObserved: Bool = true) {
        if isObserved { counts[invariant, default: 0] += 1 }
    }

    private mutating func fail(_ invariant: Invariant, _ text: String) {
        if evidence[invariant] == nil { evidence[invariant] = "at \(now) s, \(text)" }
    }

    private mutating func checkHealth(of node: Int, _ reading: Survey.Reading?, isWorking: Bool) {
        // With an empty-block period, only a node with a transaction knows that a block is due.
        let expectsBlock = !skipsEmptyBlocks || reading?.hasPendingTransactions == true
        let stalled = timers.age(.stalled(node), of: reading?.height, while: expectsBlock, at: now)
        let working = timers.age(
            .working(node), while: isWorking && reading != nil && stalled < Self.recoverySeconds, at: now)
        // A reorganization brings a new block, even if the height stays the same.
        if exchange(&heads[node], with: reading?.hash) != reading?.hash { timers.reset(.sameHead(node)) }
        let waited = timers.age(.sameHead(node), of: reading?.height, while: expectsBlock, at: now)
        guard let problems = reading?.healthProblems else { return }
        note(.health, if: working > Self.recoverySeconds || waited > Self.alarmSeconds)
        if let problem = problems.first {
            if working > Self.recoverySeconds { fail(.health, "\(Roster.name(node)) reports: \(problem)") }
        } else if waited > Self.alarmSeconds {
            fail(.health, "\(Roster.name(node)) is healthy after \(waited) s without a block")
        }
    }

    private mutating func checkPadding(of node: Int, _ reading: Survey.Reading?) {
        guard let reading, let padding = reading.padding, reading.height > 0 else { return }
        note(.authenticity)
        if padding.bytes > 0 {
            fail(.authenticity, "\(Roster.name(node)) has \(padding.bytes) unsigned bytes in block \(padding.block)")
        }
    }

    private mutating func checkWarnings(_ state: RunState) {
        guard let warnings = state.survey.warnings else { return }
        note(.warnings)
        for (node, text) in warnings {
            // This warning is correct for a new key before its vote, and for an old key after it.
            let isVotedOn = state.scenario.steps.contains { $0.ballot?.subjects.contains(node) == true }
            if isVotedOn, text.contains(Standstill.awaitsVote) { continue }
            fail(.warnings, "\(Roster.name(node)) logs: \(text)")
        }
    }

    /// Checks that few blocks of a backlog need a round change: at most a tenth, or one if that is more.
    private mutating func checkRounds(_ state: RunState) {
        guard state.runningSubmissions > 0 else { return }
        for (_, reading) in state.survey.readings.sorted(by: { $0.key < $1.key }) {
            backlogRounds[reading.height] = reading.round
        }
        let late = backlogRounds.values.count { $0 > 0 }
        counts[.rounds] = backlogRounds.count
        evidence[.rounds] =
            late > max(1, backlogRounds.count / 10)
            ? "\(late) of \(backlogRounds.count) blocks needed a round change" : nil
    }
}
