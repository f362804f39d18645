import StarlingDevP2P
import StarlingNodeCore
import StarlingNodeLists
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

// Inputs to nodes, and the effects that follow.
extension Lane {
    func handle(_ input: NodeInput, at node: SimulatedNode) {
        guard node.isRunning else { return }
        simulation.inputObserver?(node, input, now)
        if case .connection(_, let events) = input { node.recordMessages(events) }
        let actions = node.reactions(to: input, now: now)
        node.core.handle(input, now: node.clock.local(now))
        drainEffects(of: node)
        perform(actions, by: node)
    }

    func dispatch(_ kind: ScheduledInput.Kind, to node: SimulatedNode, at moment: Instant) {
        switch kind {
        case .datagram(let bytes, let from, let isPastLink): receiveDatagram(bytes, from: from, isPastLink, at: node)
        case .connected(let id, let remote, let key, let remoteIsReady):
            connected(id, to: remote, key: key, remoteIsReady: remoteIsReady, node)
        case .crowdDatagrams(let datagrams, let from):
            for bytes in datagrams { handle(.datagram(bytes, from: from), at: node) }
        case .refused(let id): handle(.dialFailed(id), at: node)
        case .dialedBack(let ip):
            let id = node.accept()
            handle(.accepted(id, from: Endpoint(ip: ip, port: .max)), at: node)
            handle(.connection(id, [.closed(.network)]), at: node)
        case .punchRetry(let order, let attempt): enqueue(.reach(order, attempt: attempt), node)
        case .bytes(let id, let bytes, let from, let isPastLink):
            receiveBytes(bytes, of: id, from: from, isPastLink, at: node)
        case .remoteClosed(let id): receiveClose(of: id, at: node)
        case .writable(let id):
            guard let connection = node.connections[id] else { return }
            connection.isWaiting = false
            flush(id, connection, of: node)
        case .connectionDeadline(let id):
            guard let connection = node.connections[id], connection.scheduled == moment else { return }
            connection.scheduled = nil
            connection.machine.deadlineReached(now: node.clock.local(now))
            flush(id, connection, of: node)
        case .nodeDeadline:
            guard node.scheduledDeadline == moment else { return }
            node.scheduledDeadline = nil
            handle(.deadlineReached, at: node)
        case .behaviourTimer(let generation): runBehaviour(generation, of: node)
        case .jobCompleted(let id): handle(.jobCompleted(id), at: node)
        case .socket(let arrival):
            guard let input = node.sockets?.receive(arrival) else { return }
            enqueue(.trace(Trace.Event(.socket, input.payload)), node)
            handle(.socket(input), at: node)
        case .start: simulation.restartOrRetry(node)
        case .resolved(let lookup, let addresses): handle(.resolved(lookup, addresses), at: node)
        case .textsResolved(let lookup, let texts): handle(.textsResolved(lookup, texts), at: node)
        case .multicast(let bytes, let ip):
            handle(.multicast(bytes, from: Endpoint(ip: ip, port: LocalSearch.port)), at: node)
        }
    }

    func drainEffects(of node: SimulatedNode) {
        for effect in node.core.takeEffects() {
            simulation.observer?(node, effect, now)
            switch effect {
            case .sendDatagram(let bytes, let to): sendDatagram(node.outgoing(bytes), to: to, from: node)
            case .dial(let id, let to, let key): enqueue(.dial(id, to: to, key), node)
            case .send(let id, let messages):
                guard let connection = node.connections[id] else { continue }
                let sent = node.outgoing(messages, on: id, now: now)
                connection.replace(messages, by: sent)
                send(messages: sent, on: id, connection, of: node)
            case .disconnect(let id, let reason):
                guard let connection = node.connections[id] else { continue }
                connection.machine.disconnect(reason, now: node.clock.local(now))
                flush(id, connection, of: node)
            case .demandAnswer(let id):
                guard let connection = node.connections[id] else { continue }
                connection.machine.demandAnswer(now: node.clock.local(now))
                flush(id, connection, of: node)
            case .pause(let id): node.connections[id]?.isPaused = true
            case .resume(let id):
                guard let connection = node.connections[id] else { continue }
                connection.isPaused = false
                flush(id, connection, of: node)
            case .resolve(let lookup):
                let addresses = simulation.hostNames[lookup.host] ?? []
                schedule(.resolved(lookup, addresses), at: now + Self.resolutionTime, node)
            case .resolveTexts(let lookup):
                let found = simulation.texts.map { $0[lookup.name] ?? [] }
                schedule(.textsResolved(lookup, found), at: now + Self.resolutionTime, node)
            case .sendMulticast(let bytes): enqueue(.multicast(bytes), node)
            case .run(let id, let job): schedule(.jobCompleted(id), at: now + run(job, of: node), node)
            case .reply(let reply): enqueue(.reply(reply), node)
            case .reach(let order): enqueue(.reach(order, attempt: 0), node)
            case .socket(let effect):
                if node.sockets == nil { node.sockets = VirtualSockets(of: node, in: simulation) }
                node.sockets?.perform(effect)
            case .topicEvent(let event, _): emit(NodeEvent(event), of: node)
            case .event(let event): emit(event, of: node)
            }
        }
        reschedule(node)
    }

    private func emit(_ event: NodeEvent, of node: SimulatedNode) {
        node.record(event)
        enqueue(.event(event), node)
    }

    /// Runs a job inline, and returns its virtual duration.
    private func run(_ job: Job, of node: SimulatedNode) -> Duration {
        let recoveries = shared.recoveries
        let computedBefore = node.computeTime?() ?? .zero
        Simulation.jobTime.withValue(now, operation: job.work)
        let computed = (node.computeTime?() ?? .zero) - computedBefore
        if node.disk?.halt != nil { enqueue(.halted, node) }
        guard simulation.network.model.isMeasured else { return simulation.network.model.jobDuration + computed }
        var work = node.disk?.takeWork() ?? JobWork()
        work.recoveries = shared.recoveries - recoveries
        return work.duration + computed
    }

    /// The latency of a DNS lookup.
    private static var resolutionTime: Duration { .milliseconds(20) }

    /// Schedules a wake-up at a node's deadline.
    func reschedule(_ node: SimulatedNode) {
        guard node.isRunning, let deadline = node.core.deadline else { return }
        let moment = max(node.clock.moment(deadline), now)
        guard moment < node.scheduledDeadline ?? .distantFuture else { return }
        node.scheduledDeadline = moment
        schedule(.nodeDeadline, at: moment, node)
    }
}
