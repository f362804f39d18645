import StarlingConsensusAPI
import StarlingFaults

/// Carries out one step, and looks for its effect.
struct StepRun {
    enum Status {
        /// The step has a time limit of its own.
        case scheduled(for: String)
        /// The step fails if `progress` stays the same for `Liveness.longPatience`. While `isDue` is false, that time only
        /// counts if nothing is scheduled that could help.
        case waiting(for: String, progress: UInt64 = 0, isDue: Bool = true)
        case done(String)
        case failed(String)
    }

    /// The seconds for which restored validators must have halted the chain before `resume` overrides their wait.
    private static let operatorSeconds: Int = 40
    private static let maxVoteBlocks: Int = 60

    let step: Step
    private let began: Double
    private let firstHeight: UInt64
    /// The number of times that the step has acted.
    private var turns: Int = 0
    /// The node actions without a result, each with its node.
    private var pending: [(id: Int, node: Int)] = []
    private var watch: AssertionWatch?
    /// For a fault, the nodes that it has stopped or paused.
    private var stopped: Set<Int> = []
    /// For a vote, the nodes that have cast it since their last start. Votes don't survive a restart.
    private var voters: Set<Int> = []
    private var voteAge: Timers<Bool> = .init()
    /// For transactions, the senders' nonces after the current batch, and the height at which they were reached.
    private var nonces: [UInt64] = []
    private var minedAt: UInt64?
    private(set) var control: ControlRun?

    init(_ step: Step, _ state: RunState) {
        self.step = step
        began = state.now
        firstHeight = state.highest
    }

    /// Acts if the last survey allows it.
    ///
    /// - Parameter isAlone: whether no other step is running.
    mutating func advance(_ state: inout RunState, isAlone: Bool) -> Status {
        // A voter that has stopped votes again after its start, so its response doesn't matter.
        pending.removeAll { voters.contains($0.node) && state.isDown($0.node) }
        voters = voters.filter { !state.isDown($0) }
        while let (id, node) = pending.first {
            guard let result = state.results.removeValue(forKey: id) else {
                return .waiting(for: Roster.name(node), progress: UInt64(id))
            }
            pending.removeFirst()
            guard let refusal = result else { continue }
            let text = "\(Roster.name(node)): \(refusal)"
            return step.submission?.kind == .endless && refusal != NodeAction.unanswered
                ? .done("refused by " + text) : .failed(text)
        }
        switch step.kind {
        case .wait(let assertion): return wait(assertion, state)
        case .sleep(let seconds): return sleep(seconds, state) ?? .done("")
        case .finish: return isAlone ? .done("") : .waiting(for: "the background steps", progress: UInt64(state.now))
        case .fault(let fault): return inject(fault, &state)
        case .heal:
            guard state.now == began else { return .done("") }
            guard state.faultSchedule.healAllButStopped() else { return .failed("no fault is active") }
            state.faultsChanged()
            return .waiting(for: "the next poll")
        case .start(let nodes, let options): return start(nodes, options, &state)
        case .backUp(let nodes):
            let absent = nodes.intersection(state.faultSchedule.absent)
            guard absent.isEmpty else { return .failed("never started: \(state.roster.text(absent))") }
            return once(nodes.sorted().map { ($0, .backUp) }, &state) ?? .done("at block \(firstHeight)")
        case .restore(let nodes, let source): return restore(nodes, source, &state)
        case .resume(let nodes): return resume(nodes, &state)
        case .vote(let ballot): return vote(ballot, &state)
        case .connect(let nodes, let peers, let adds): return connect(nodes, peers, adds: adds, &state)
        case .ban(let nodes, let peers, let bans): return ban(nodes, peers, bans: bans, &state)
        case .submit(let submission): return submit(submission, &state)
        case .endLoad:
            guard let load = state.scenario.load, load.from <= state.now, state.now < load.until else {
                return .failed("the load isn't running")
            }
            state.endLoad()
            return .done("")
        case .misbehave(let nodes): return misbehave(nodes, &state)
        case .control(let change): return apply(change, &state)
        }
    }

    // MARK: Node actions and time

    private mutating func request(_ actions: [(node: Int, NodeAction.Operation)], _ state: inout RunState) -> Status {
        turns += 1
        pending += actions.map { (state.request($1, at: $0), $0) }
        return .waiting(for: state.roster.text(Set(actions.map(\.node))))
    }

    /// Requests node actions in the first turn; returns nil in later ones.
    private mutating func once(_ actions: [(node: Int, NodeAction.Operation)], _ state: inout RunState) -> Status? {
        turns == 0 ? request(actions, &state) : nil
    }

    private func sleep(_ seconds: Double, _ state: RunState) -> Status? {
        // Polls are about a second apart, so the nearest one ends the wait.
        state.now + 0.5 < began + seconds ? .scheduled(for: "its time to pass") : nil
    }

    private mutating func wait(_ assertion: Assertion, _ state: RunState) -> Status {
        var watch = watch ?? AssertionWatch(assertion, state.roster, from: began)
        watch.observe(state.survey, at: state.now)
        self.watch = watch
        let found = watch.verdict.found
        guard watch.isDecided else { return .scheduled(for: "the condition (\(found))") }
        return watch.verdict.holds ? .done(found) : .failed(found)
    }

    // MARK: Processes

    private mutating func inject(_ fault: Scenario.Fault, _ state: inout RunState) -> Status {
        if turns == 0 {
            turns += 1
            let down = fault.groups.joined().filter(state.isDown)
            guard fault.effect?.life ?? .running == .running || down.isEmpty else {
                return .failed("already stopped: \(state.roster.text(Set(down)))")
            }
            let running = (0..<state.scenario.nodes).map { !state.isDown($0) }
            guard let index = state.faultSchedule.begin(fault, at: state.now, running: running) else {
                return .failed("it affects no node")
            }
            if let lasts = fault.lasts { state.actions.append(.schedule(.end(index), at: state.now + lasts)) }
            state.hadFault = true
            state.faultsChanged()
            stopped = state.survey.silent.union(state.survey.readings.keys).filter {
                state.faultSchedule.disruptions.fault(of: $0).life != .running
            }
        }
        // Later steps must see a poll from after the change.
        guard state.now > began + (fault.lasts ?? 0) else { return .scheduled(for: "its time to pass") }
        let disruptions = state.faultSchedule.disruptions
        let held = stopped.filter { disruptions.fault(of: $0).life != .running }
        let alive = held.intersection(state.survey.silent.union(state.survey.readings.keys))
        let missing = stopped.subtracting(held).subtracting(state.survey.readings.keys).subtracting(state.faulty)
        guard alive.isEmpty else { return .waiting(for: "\(state.roster.text(alive)) to stop") }
        return missing.isEmpty ? .done("") : .waiting(for: "\(state.roster.text(missing)) to respond")
    }

    private mutating func start(_ nodes: Set<Int>, _ options: MemberOptions?, _ state: inout RunState) -> Status {
        if turns == 0 {
            let running = nodes.filter { !state.isDown($0) }
            guard running.isEmpty else { return .failed("already running: \(state.roster.text(running))") }
            turns += 1
            if let options {
                for node in nodes {
                    let old = state.options[node] ?? state.scenario.members[node]?.options ?? MemberOptions()
                    state.options[node] = old.overridden(by: options)
                }
                defer { turns = 1 }
                return request(nodes.sorted().map { ($0, .configure(state.options[$0] ?? options)) }, &state)
            }
        }
        if turns == 1 {
            turns += 1
            state.faultSchedule.release(nodes)
            state.faultsChanged()
        }
        let missing = nodes.subtracting(state.survey.readings.keys).subtracting(state.faulty)
        guard missing.isEmpty else { return .waiting(for: "\(state.roster.text(missing)) to respond") }
        let heights = nodes.sorted().compactMap { state.survey.readings[$0]?.height.description }
        return .done("at block " + heights.joined(separator: ", "))
    }

    private mutating func restore(_ nodes: Set<Int>, _ source: Step.Restoration, _ state: inout RunState) -> Status {
        guard turns == 0 else { return .done("the chain is at block \(firstHeight)") }
        let running = nodes.filter { !state.isDown($0) }
        guard running.isEmpty else { return .failed("stop \(state.roster.text(running)) first, with 'crash'") }
        for node in nodes { state.restoredAt[node] = state.highest }
        state.rejoining.formUnion(nodes.filter { state.validatorAddresses[$0] != nil })
        state.hadFault = true
        return request(nodes.sorted().map { ($0, .restore(source)) }, &state)
    }

    /// Follows the operator's runbook: if the chain has halted, the validators with its highest block may sign again.
    private mutating func resume(_ nodes: Set<Int>, _ state: inout RunState) -> Status {
        let others = nodes.filter { state.restoredAt[$0] == nil || state.validatorAddresses[$0] == nil }
        guard others.isEmpty else { return .failed("not a restored validator: \(state.roster.text(others))") }
        let readings = state.survey.readings
        let waiting = nodes.filter { readings[$0]?.isSuspended ?? true }
        guard !waiting.isEmpty || state.highest == firstHeight && state.makesBlocks else {
            return .done(turns == 0 ? "no override was needed" : "after an override")
        }
        let newest = waiting.filter { readings[$0]?.height == state.survey.highest }
        if state.stalledSeconds >= Self.operatorSeconds, !newest.isEmpty {
            return request(newest.sorted().map { ($0, .resumeSigning) }, &state)
        }
        let down = waiting.filter(state.isDown)
        guard down.isEmpty else { return .waiting(for: "a 'start' of \(state.roster.text(down))") }
        return .waiting(for: waiting.isEmpty ? "a new block" : "\(state.roster.text(waiting)) to sign")
    }

    private mutating func misbehave(_ nodes: Set<Int>, _ state: inout RunState) -> Status {
        state.faulty.formUnion(nodes)
        state.hadFault = true
        if let status = once(nodes.sorted().map { ($0, .misbehave) }, &state) { return status }
        let idle = nodes.filter { state.survey.misdeeds[$0] ?? 0 == 0 }
        return idle.isEmpty ? .done("") : .waiting(for: "a faulty message of \(state.roster.text(idle))")
    }

    // MARK: Peers

    private func pairs(_ nodes: Set<Int>, _ peers: Set<Int>) -> [(node: Int, peer: Int)] {
        nodes.sorted().flatMap { node in peers.sorted().map { (node, $0) } }
    }

    /// Returns a waiting status unless all pairs are connected, or all are disconnected.
    private func await(_ pairs: [(node: Int, peer: Int)], connected: Bool, _ state: RunState) -> Status? {
        pairs.first { state.survey.readings[$0.node]?.peerNodes?.contains($0.peer) != connected }.map {
            .waiting(
                for:
                    "\(Roster.name($0.node)) to be \(connected ? "connected to" : "disconnected from") \(Roster.name($0.peer))"
            )
        }
    }

    private mutating func connect(_ nodes: Set<Int>, _ peers: Set<Int>, adds: Bool, _ state: inout RunState) -> Status {
        let pairs = pairs(nodes, peers)
        // A removed peer may dial again before the next survey, so the evidence of a removal is the session that it ends.
        if !adds, turns == 0, let status = self.await(pairs, connected: true, state) { return status }
        if !adds { state.hadFault = true }
        return once(pairs.map { ($0, .setPeer($1, adds: adds)) }, &state)
            ?? (adds ? self.await(pairs, connected: true, state) : nil) ?? .done("")
    }

    private mutating func ban(_ nodes: Set<Int>, _ peers: Set<Int>, bans: Bool, _ state: inout RunState) -> Status {
        let pairs = pairs(nodes, peers)
        state.hadFault = true
        return once(pairs.map { ($0, .setBan($1, bans: bans)) }, &state)
            ?? (bans ? self.await(pairs, connected: false, state) : nil) ?? .done("")
    }

    // MARK: The chain

    private mutating func apply(_ change: ChainControl, _ state: inout RunState) -> Status {
        let network = ControlRun.Network(
            consensus: state.scenario.consensus.title, genesis: state.submitter.genesis, faucet: Submitter.faucet,
            makesBlocks: true, ownCount: state.roster.ownCount)
        var run = control ?? ControlRun(change, network)
        defer { control = run }
        if !step.funds { state.hadFault = true }
        switch run.advance(state.survey, at: state.now) {
        case .actions(let actions): return request(actions, &state)
        case .waiting(let subject): return .waiting(for: subject)
        case .failed(let reason): return .failed(reason)
        case .done(let result):
            if case .reorganize(_, true) = change, let mined = state.survey.readings[state.scenario.gateways[0]]?.nonces
            {
                state.submitter.rewind(to: mined)
            }
            return .done(result)
        }
    }

    private mutating func vote(_ ballot: Step.Ballot, _ state: inout RunState) -> Status {
        guard let validators = state.survey.validators else { return .waiting(for: "a node to report the validators") }
        let open = ballot.subjects.filter { validators.nodes.contains($0) != ballot.adds }
        guard turns > 0 || !open.isEmpty && (open == ballot.subjects || state.now > began) else {
            let settled = state.roster.text(ballot.subjects.subtracting(open))
            return .failed("\(ballot.adds ? "already" : "not") a validator: \(settled)")
        }
        guard !open.isEmpty else { return .done("\(validators.count) validators at block \(state.survey.highest)") }
        let all = (ballot.voters ?? validators.nodes).subtracting(state.faulty)
        guard turns > 0 || !all.isDisjoint(with: validators.nodes) else { return .failed("no voter is a validator") }
        let present = all.intersection(state.survey.readings.keys)
        let new = present.subtracting(voters)
        if !new.isEmpty, let method = ballot.method ?? Step.Ballot.method(of: state.scenario.consensus.title) {
            voters.formUnion(new)
            let subjects = open.sorted().compactMap { state.validatorAddresses[$0] }
            return request(
                new.sorted().flatMap { node in
                    subjects.map { (node, .vote(method: method, subject: $0, adds: ballot.adds)) }
                },
                &state)
        }
        // Unless the step names its voters, those that are stopped don't count.
        let isDue = state.reachQuorum(ballot.voters == nil ? present : all)
        guard voteAge.age(true, while: isDue, at: Int(clamping: state.highest)) <= Self.maxVoteBlocks else {
            let cast = voters.intersection(validators.nodes).count
            return .failed(
                "it hasn't passed in \(Self.maxVoteBlocks) blocks; \(cast) of \(validators.count) validators vote for it"
            )
        }
        return .waiting(for: "the vote to pass", progress: state.highest, isDue: isDue)
    }

    private mutating func submit(_ submission: Step.Submission, _ state: inout RunState) -> Status {
        let reading = state.survey.readings[submission.node]
        if turns > 0, submission.kind != .endless {
            let senders = submission.kind.senders
            let unmined = reading?.nonces.map { mined in
                senders.reduce(0) { $0 + nonces[$1] - min(nonces[$1], mined[$1]) }
            }
            guard let reading, unmined == 0 else {
                return .waiting(
                    for: "\(unmined?.description ?? "its") transactions to be mined", progress: unmined ?? 0,
                    isDue: state.reachQuorum([submission.node]))
            }
            minedAt = minedAt ?? reading.height
        }
        guard turns < submission.counts.count else {
            return .done(minedAt.map { "mined by block \($0)" } ?? "accepted")
        }
        // Heavy and light blocks alternate, so that a light one is proposed while nodes still execute its parent.
        guard let reading, minedAt.map({ reading.height > $0 || !state.makesBlocks }) ?? true else {
            return .waiting(
                for: reading == nil ? Roster.name(submission.node) : "a new block",
                isDue: state.reachQuorum([submission.node]))
        }
        minedAt = nil
        let transactions = state.submitter.sign(submission.kind, count: submission.counts[turns])
        nonces = state.submitter.nonces
        if submission.kind == .endless { state.hadFault = true }
        return request(transactions.map { (submission.node, .submit($0)) }, &state)
    }
}
