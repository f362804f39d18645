import ConsensusPort
import Faults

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
    /// The orders without a result, each with its node.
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

    init(_ step: Step, _ stage: Stage) {
        self.step = step
        began = stage.now
        firstHeight = stage.highest
    }

    /// Acts if the last survey allows it.
    ///
    /// - Parameter isAlone: whether no other step is running.
    mutating func advance(_ stage: inout Stage, isAlone: Bool) -> Status {
        // A voter that has stopped votes again after its start, so its response doesn't matter.
        pending.removeAll { voters.contains($0.node) && stage.isDown($0.node) }
        voters = voters.filter { !stage.isDown($0) }
        while let (id, node) = pending.first {
            guard let result = stage.results.removeValue(forKey: id) else {
                return .waiting(for: Roster.name(node), progress: UInt64(id))
            }
            pending.removeFirst()
            guard let refusal = result else { continue }
            let text = "\(Roster.name(node)): \(refusal)"
            return step.submission?.kind == .endless && refusal != Order.unanswered
                ? .done("refused by " + text) : .failed(text)
        }
        switch step.kind {
        case .wait(let assertion): return wait(assertion, stage)
        case .sleep(let seconds): return sleep(seconds, stage) ?? .done("")
        case .finish: return isAlone ? .done("") : .waiting(for: "the background steps", progress: UInt64(stage.now))
        case .fault(let fault): return inject(fault, &stage)
        case .heal:
            guard stage.now == began else { return .done("") }
            guard stage.director.healAllButStopped() else { return .failed("no fault is active") }
            stage.faultsChanged()
            return .waiting(for: "the next poll")
        case .start(let nodes, let options): return start(nodes, options, &stage)
        case .backUp(let nodes):
            let absent = nodes.intersection(stage.director.absent)
            guard absent.isEmpty else { return .failed("never started: \(stage.roster.text(absent))") }
            return once(nodes.sorted().map { ($0, .backUp) }, &stage) ?? .done("at block \(firstHeight)")
        case .restore(let nodes, let source): return restore(nodes, source, &stage)
        case .resume(let nodes): return resume(nodes, &stage)
        case .vote(let ballot): return vote(ballot, &stage)
        case .connect(let nodes, let peers, let adds): return connect(nodes, peers, adds: adds, &stage)
        case .ban(let nodes, let peers, let bans): return ban(nodes, peers, bans: bans, &stage)
        case .submit(let submission): return submit(submission, &stage)
        case .endLoad:
            guard let load = stage.scenario.load, load.from <= stage.now, stage.now < load.until else {
                return .failed("the load isn't running")
            }
            stage.endLoad()
            return .done("")
        case .misbehave(let nodes): return misbehave(nodes, &stage)
        case .control(let change): return apply(change, &stage)
        }
    }

    // MARK: Orders and time

    private mutating func give(_ orders: [(node: Int, Order.Operation)], _ stage: inout Stage) -> Status {
        turns += 1
        pending += orders.map { (stage.order($1, at: $0), $0) }
        return .waiting(for: stage.roster.text(Set(orders.map(\.node))))
    }

    /// Gives orders in the first turn; returns nil in later ones.
    private mutating func once(_ orders: [(node: Int, Order.Operation)], _ stage: inout Stage) -> Status? {
        turns == 0 ? give(orders, &stage) : nil
    }

    private func sleep(_ seconds: Double, _ stage: Stage) -> Status? {
        // Polls are about a second apart, so the nearest one ends the wait.
        stage.now + 0.5 < began + seconds ? .scheduled(for: "its time to pass") : nil
    }

    private mutating func wait(_ assertion: Assertion, _ stage: Stage) -> Status {
        var watch = watch ?? AssertionWatch(assertion, stage.roster, from: began)
        watch.observe(stage.survey, at: stage.now)
        self.watch = watch
        let found = watch.verdict.found
        guard watch.isDecided else { return .scheduled(for: "the condition (\(found))") }
        return watch.verdict.holds ? .done(found) : .failed(found)
    }

    // MARK: Processes

    private mutating func inject(_ fault: Scenario.Fault, _ stage: inout Stage) -> Status {
        if turns == 0 {
            turns += 1
            let down = fault.groups.joined().filter(stage.isDown)
            guard fault.effect?.life ?? .running == .running || down.isEmpty else {
                return .failed("already stopped: \(stage.roster.text(Set(down)))")
            }
            let running = (0..<stage.scenario.nodes).map { !stage.isDown($0) }
            guard let index = stage.director.begin(fault, at: stage.now, running: running) else {
                return .failed("it affects no node")
            }
            if let lasts = fault.lasts { stage.actions.append(.schedule(.end(index), at: stage.now + lasts)) }
            stage.hadFault = true
            stage.faultsChanged()
            stopped = stage.survey.silent.union(stage.survey.readings.keys).filter {
                stage.director.disruptions.fault(of: $0).life != .running
            }
        }
        // Later steps must see a poll from after the change.
        guard stage.now > began + (fault.lasts ?? 0) else { return .scheduled(for: "its time to pass") }
        let disruptions = stage.director.disruptions
        let held = stopped.filter { disruptions.fault(of: $0).life != .running }
        let alive = held.intersection(stage.survey.silent.union(stage.survey.readings.keys))
        let missing = stopped.subtracting(held).subtracting(stage.survey.readings.keys).subtracting(stage.faulty)
        guard alive.isEmpty else { return .waiting(for: "\(stage.roster.text(alive)) to stop") }
        return missing.isEmpty ? .done("") : .waiting(for: "\(stage.roster.text(missing)) to respond")
    }

    private mutating func start(_ nodes: Set<Int>, _ options: MemberOptions?, _ stage: inout Stage) -> Status {
        if turns == 0 {
            let running = nodes.filter { !stage.isDown($0) }
            guard running.isEmpty else { return .failed("already running: \(stage.roster.text(running))") }
            turns += 1
            if let options {
                for node in nodes {
                    let old = stage.options[node] ?? stage.scenario.members[node]?.options ?? MemberOptions()
                    stage.options[node] = old.overridden(by: options)
                }
                defer { turns = 1 }
                return give(nodes.sorted().map { ($0, .configure(stage.options[$0] ?? options)) }, &stage)
            }
        }
        if turns == 1 {
            turns += 1
            stage.director.release(nodes)
            stage.faultsChanged()
        }
        let missing = nodes.subtracting(stage.survey.readings.keys).subtracting(stage.faulty)
        guard missing.isEmpty else { return .waiting(for: "\(stage.roster.text(missing)) to respond") }
        let heights = nodes.sorted().compactMap { stage.survey.readings[$0]?.height.description }
        return .done("at block " + heights.joined(separator: ", "))
    }

    private mutating func restore(_ nodes: Set<Int>, _ source: Step.Restoration, _ stage: inout Stage) -> Status {
        guard turns == 0 else { return .done("the chain is at block \(firstHeight)") }
        let running = nodes.filter { !stage.isDown($0) }
        guard running.isEmpty else { return .failed("stop \(stage.roster.text(running)) first, with 'crash'") }
        for node in nodes { stage.restoredAt[node] = stage.highest }
        stage.rejoining.formUnion(nodes.filter { stage.validatorAddresses[$0] != nil })
        stage.hadFault = true
        return give(nodes.sorted().map { ($0, .restore(source)) }, &stage)
    }

    /// Follows the operator's runbook: if the chain has halted, the validators with its highest block may sign again.
    private mutating func resume(_ nodes: Set<Int>, _ stage: inout Stage) -> Status {
        let others = nodes.filter { stage.restoredAt[$0] == nil || stage.validatorAddresses[$0] == nil }
        guard others.isEmpty else { return .failed("not a restored validator: \(stage.roster.text(others))") }
        let readings = stage.survey.readings
        let waiting = nodes.filter { readings[$0]?.isSuspended ?? true }
        guard !waiting.isEmpty || stage.highest == firstHeight && stage.makesBlocks else {
            return .done(turns == 0 ? "no override was needed" : "after an override")
        }
        let newest = waiting.filter { readings[$0]?.height == stage.survey.highest }
        if stage.stalledSeconds >= Self.operatorSeconds, !newest.isEmpty {
            return give(newest.sorted().map { ($0, .resumeSigning) }, &stage)
        }
        let down = waiting.filter(stage.isDown)
        guard down.isEmpty else { return .waiting(for: "a 'start' of \(stage.roster.text(down))") }
        return .waiting(for: waiting.isEmpty ? "a new block" : "\(stage.roster.text(waiting)) to sign")
    }

    private mutating func misbehave(_ nodes: Set<Int>, _ stage: inout Stage) -> Status {
        stage.faulty.formUnion(nodes)
        stage.hadFault = true
        if let status = once(nodes.sorted().map { ($0, .misbehave) }, &stage) { return status }
        let idle = nodes.filter { stage.survey.misdeeds[$0] ?? 0 == 0 }
        return idle.isEmpty ? .done("") : .waiting(for: "a faulty message of \(stage.roster.text(idle))")
    }

    // MARK: Peers

    private func pairs(_ nodes: Set<Int>, _ peers: Set<Int>) -> [(node: Int, peer: Int)] {
        nodes.sorted().flatMap { node in peers.sorted().map { (node, $0) } }
    }

    /// Returns a waiting status unless all pairs are connected, or all are disconnected.
    private func await(_ pairs: [(node: Int, peer: Int)], connected: Bool, _ stage: Stage) -> Status? {
        pairs.first { stage.survey.readings[$0.node]?.peerNodes?.contains($0.peer) != connected }.map {
            .waiting(
                for:
                    "\(Roster.name($0.node)) to be \(connected ? "connected to" : "disconnected from") \(Roster.name($0.peer))"
            )
        }
    }

    private mutating func connect(_ nodes: Set<Int>, _ peers: Set<Int>, adds: Bool, _ stage: inout Stage) -> Status {
        let pairs = pairs(nodes, peers)
        // A removed peer may dial again before the next survey, so the evidence of a removal is the session that it ends.
        if !adds, turns == 0, let status = self.await(pairs, connected: true, stage) { return status }
        if !adds { stage.hadFault = true }
        return once(pairs.map { ($0, .setPeer($1, adds: adds)) }, &stage)
            ?? (adds ? self.await(pairs, connected: true, stage) : nil) ?? .done("")
    }

    private mutating func ban(_ nodes: Set<Int>, _ peers: Set<Int>, bans: Bool, _ stage: inout Stage) -> Status {
        let pairs = pairs(nodes, peers)
        stage.hadFault = true
        return once(pairs.map { ($0, .setBan($1, bans: bans)) }, &stage)
            ?? (bans ? self.await(pairs, connected: false, stage) : nil) ?? .done("")
    }

    // MARK: The chain

    private mutating func apply(_ change: ChainControl, _ stage: inout Stage) -> Status {
        let network = ControlRun.Network(
            consensus: stage.scenario.consensus.title, genesis: stage.submitter.genesis, faucet: Submitter.faucet,
            makesBlocks: true, ownCount: stage.roster.ownCount)
        var run = control ?? ControlRun(change, network)
        defer { control = run }
        if !step.funds { stage.hadFault = true }
        switch run.advance(stage.survey, at: stage.now) {
        case .orders(let orders): return give(orders, &stage)
        case .waiting(let subject): return .waiting(for: subject)
        case .failed(let reason): return .failed(reason)
        case .done(let result):
            if case .reorganize(_, true) = change, let mined = stage.survey.readings[stage.scenario.gateways[0]]?.nonces
            {
                stage.submitter.rewind(to: mined)
            }
            return .done(result)
        }
    }

    private mutating func vote(_ ballot: Step.Ballot, _ stage: inout Stage) -> Status {
        guard let validators = stage.survey.validators else { return .waiting(for: "a node to report the validators") }
        let open = ballot.subjects.filter { validators.nodes.contains($0) != ballot.adds }
        guard turns > 0 || !open.isEmpty && (open == ballot.subjects || stage.now > began) else {
            let settled = stage.roster.text(ballot.subjects.subtracting(open))
            return .failed("\(ballot.adds ? "already" : "not") a validator: \(settled)")
        }
        guard !open.isEmpty else { return .done("\(validators.count) validators at block \(stage.survey.highest)") }
        let all = (ballot.voters ?? validators.nodes).subtracting(stage.faulty)
        guard turns > 0 || !all.isDisjoint(with: validators.nodes) else { return .failed("no voter is a validator") }
        let present = all.intersection(stage.survey.readings.keys)
        let new = present.subtracting(voters)
        if !new.isEmpty, let method = ballot.method ?? Step.Ballot.method(of: stage.scenario.consensus.title) {
            voters.formUnion(new)
            let subjects = open.sorted().compactMap { stage.validatorAddresses[$0] }
            return give(
                new.sorted().flatMap { node in
                    subjects.map { (node, .vote(method: method, subject: $0, adds: ballot.adds)) }
                },
                &stage)
        }
        // Unless the step names its voters, those that are stopped don't count.
        let isDue = stage.reachQuorum(ballot.voters == nil ? present : all)
        guard voteAge.age(true, while: isDue, at: Int(clamping: stage.highest)) <= Self.maxVoteBlocks else {
            let cast = voters.intersection(validators.nodes).count
            return .failed(
                "it hasn't passed in \(Self.maxVoteBlocks) blocks; \(cast) of \(validators.count) validators vote for it"
            )
        }
        return .waiting(for: "the vote to pass", progress: stage.highest, isDue: isDue)
    }

    private mutating func submit(_ submission: Step.Submission, _ stage: inout Stage) -> Status {
        let reading = stage.survey.readings[submission.node]
        if turns > 0, submission.kind != .endless {
            let senders = submission.kind.senders
            let unmined = reading?.nonces.map { mined in
                senders.reduce(0) { $0 + nonces[$1] - min(nonces[$1], mined[$1]) }
            }
            guard let reading, unmined == 0 else {
                return .waiting(
                    for: "\(unmined?.description ?? "its") transactions to be mined", progress: unmined ?? 0,
                    isDue: stage.reachQuorum([submission.node]))
            }
            minedAt = minedAt ?? reading.height
        }
        guard turns < submission.counts.count else {
            return .done(minedAt.map { "mined by block \($0)" } ?? "accepted")
        }
        // Heavy and light blocks alternate, so that a light one is proposed while nodes still execute its parent.
        guard let reading, minedAt.map({ reading.height > $0 || !stage.makesBlocks }) ?? true else {
            return .waiting(
                for: reading == nil ? Roster.name(submission.node) : "a new block",
                isDue: stage.reachQuorum([submission.node]))
        }
        minedAt = nil
        let transactions = stage.submitter.sign(submission.kind, count: submission.counts[turns])
        nonces = stage.submitter.nonces
        if submission.kind == .endless { stage.hadFault = true }
        return give(transactions.map { (submission.node, .submit($0)) }, &stage)
    }
}
