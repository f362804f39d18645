import StarlingEthNode
import StarlingFaults
import StarlingLab
import StarlingNodeCore
import StarlingPeerBook
import StarlingSimulator
import StarlingStorage

// Observes the nodes without influencing them.
extension ScenarioRun {
    func observe() {
        simulation.eventObserver = { [unowned self] node, event in
            nodeOperator.log(event, of: node)
            switch ChainEvent(event) {
            case .chain(let event): observe(event, by: node.index)
            case .localTransactions(let report): users?.note(report, of: node.index, at: elapsed)
            case .pluginFailed(let fault) where tally.pluginFailure == nil:
                tally.pluginFailure = "the consensus plugin of \(Roster.name(node.index)) failed: \(fault)"
            case .pluginFailed, .engine, .unknownCommand, .transactionTimedOut, .blockTimedOut, .indexing,
                .conflictingFinality,
                .finalizedBlockAbandoned, .signingResumed:
                break
            case nil: observe(event, by: node.index)
            }
        }
        simulation.lifeObserver = { [unowned self] node in
            tally.disrupted(at: elapsed)
            beacon?.lifeChanged(of: node.index)
            nodeOperator.lifeChanged(of: node)
            users?.lifeChanged(of: node.index, at: elapsed)
            node.isRunning ? started(node.index) : stopped(node.index)
        }
    }

    /// Records that a node has restarted from its database.
    private func started(_ index: Int) {
        uptimes[index].append(elapsed...Double.infinity)
        machine.watch.invariants.agreement.changed(index)
        tally.addressCheck.restarted(index)
    }

    private func stopped(_ index: Int) {
        guard let last = uptimes[index].popLast() else { return }
        uptimes[index].append(last.lowerBound...max(last.lowerBound, elapsed))
    }

    private func observe(_ event: NodeEvent, by node: Int) {
        switch event {
        case .peerBook(let event):
            guard let id = event.node, let other = nodeOperator.index(of: id) else { return }
            observe(event, by: node, of: other, at: elapsed)
        case .offence(_, let offence): tally.offences["\(offence)", default: 0] += 1
        default: break
        }
    }

    private func observe(_ event: EthNodeEvent, by node: Int) {
        switch event {
        case .blockArrived(let hash, _, _, let sealedHere):
            if sealedHere { blocks.begin(hash, now: simulation.now) }
            blocks.arrived(hash, at: node, now: simulation.now)
        case .newHead(let head, let dropped):
            blocks.arrived(head.hash, at: node, now: simulation.now)
            if dropped > 0 { machine.watch.invariants.agreement.changed(node) }
            if isHonest(node) { tally.deepestReorganization = max(tally.deepestReorganization, dropped) }
        case .failed(let reason):
            if tally.failures.count < 100 { tally.failures.append("\(Roster.name(node)): \(reason)") }
        default: break
        }
    }

    private func observe(_ event: PeerEvent, by node: Int, of other: Int, at second: Double) {
        if case .banned = event { tally.bans.append(Tally.Ban(by: node, of: other, at: second)) }
        guard isHonest(node), isHonest(other) else { return }
        machine.watch.invariants.penalties.note(
            event, by: node, of: other, simulation.nodes[node].configuration.reputation, at: second)
        // A validator dials its sentries before they have started.
        guard other < simulation.nodes.count else { return }
        tally.addressCheck.note(event, by: node, of: other, at: simulation.nodes[other].endpoint, second)
    }

    func survey() -> Survey {
        var survey = Survey()
        let nodes = simulation.nodes.filter { $0.isRunning && !$0.isPaused && isHonest($0.index) }
        survey.hasAbsentNodes = nodes.count < simulation.nodes.count { isHonest($0.index) }
        survey.paused = Set(simulation.nodes.filter { $0.isRunning && $0.isPaused && isHonest($0.index) }.map(\.index))
        nodeOperator.read(nodes, into: &survey, at: elapsed)
        for node in nodes where !scenario.expectations.isEmpty || !scenario.steps.isEmpty {
            for height in survey.heads(upTo: survey.readings[node.index]?.height ?? 0) {
                survey.readings[node.index]?.hashes[height] = try? ChainStore(node.store).canonicalHash(height)
            }
            for question in machine.questions { survey.readings[node.index]?.answers[question] = node.answer(question) }
        }
        return survey
    }

    func takeSample() {
        let running = simulation.nodes.filter { $0.isRunning && isHonest($0.index) }
        var sent = 0.0
        for node in simulation.nodes {
            let bytes = Double(node.traffic.bytesSent &- sentBefore[node.index])
            sentBefore[node.index] = node.traffic.bytesSent
            sent += bytes
            if isHonest(node.index) { tally.peakBytesPerSecond = max(tally.peakBytesPerSecond, bytes) }
        }
        let survey = survey()
        // Paused nodes aren't in the survey.
        let heights = running.map { survey.readings[$0.index]?.height ?? $0.chain.status.head.number }
        for (node, head) in zip(running, heights) {
            machine.watch.invariants.agreement.compare(node.index, ChainStore(node.store), head: head, at: elapsed)
        }
        noteSyncTime(highest: heights.max() ?? 0)
        let peers = running.map { survey.readings[$0.index]?.peers ?? $0.core.status.peerCount }
        tally.messages = simulation.nodes.reduce(0) { $0 + $1.messageCount }
        for (id, refusal) in nodeOperator.takeResults() { machine.complete(id, refusal: refusal) }
        machine.observe(survey, at: elapsed)
        samples.append(
            Report.Sample(
                second: elapsed, running: simulation.nodes.filter(\.isRunning).count, lowest: heights.min() ?? 0,
                highest: heights.max() ?? 0, peers: Double(peers.reduce(0, +)) / Double(max(1, peers.count)),
                bytesPerNode: sent / Double(max(1, simulation.nodes.count)), messages: tally.messages))
    }
}
