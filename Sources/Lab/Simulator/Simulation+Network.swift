import StarlingDevP2P
import StarlingNAT
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

// Performs the effects of lanes. This draws the network's random numbers, so it runs on one thread, in trace order.
extension Simulation {
    func perform(_ effect: Lane.Effect, of node: SimulatedNode) {
        switch effect {
        case .schedule(let kind, let moment): schedule(kind, at: moment, node.remote())
        case .scheduledLocally: break
        case .datagram(let bytes, let far, let left):
            guard node.outage != .udp, nodes[far].outage != .udp else { return }
            for arrival in network.carryDatagram(from: node.index, to: far, left: left) {
                schedule(.datagram(bytes, from: node.remote(), isPastLink: false), at: arrival, nodes[far].remote())
            }
        case .dial(let id, let endpoint, let key): dial(id, to: endpoint, key: key, from: node)
        case .reach(let order, let attempt): perform(order, attempt: attempt, of: node)
        case .bytes(let bytes, let id, let connection, let left):
            let far = connection.remote
            let arrival = network.carryStream(bytes.count, from: node.index, to: Int(far.node), left: left)
            connection.lastArrival = max(arrival, connection.lastArrival)
            let near = node.remote(id)
            schedule(.bytes(far.connection, bytes, from: near, isPastLink: false), at: connection.lastArrival, far)
        case .closed(let far, let connection):
            guard !network.isBlocked(from: node.index, to: Int(far.node)) else { return }
            node.draining.removeAll { $0.arrival <= now }
            if let connection { node.draining.append((far, connection.lastArrival)) }
            // A real node drains its socket after a Disconnect, so a reset doesn't overtake that message either.
            let lastBytes = node.draining.last { $0.far == far }?.arrival ?? now
            let arrival = max(now + network.delay(node.index, Int(far.node)), lastBytes)
            schedule(.remoteClosed(far.connection), at: arrival, far)
        case .multicast(let bytes): multicast(bytes, from: node)
        case .trace(let event): trace.add(event, at: now, node: node.index)
        case .event(let event): eventObserver?(node, event)
        case .reply(let reply): reply()
        case .halted: outages.recordHalt(node)
        }
    }

    func schedule(_ kind: ScheduledInput.Kind, at moment: Instant, _ remote: Remote) {
        queue.insert(ScheduledInput(node: remote.node, incarnation: remote.incarnation, kind: kind), at: moment)
    }

    private func dial(_ id: ConnectionID, to: Endpoint, key: PublicKey, from node: SimulatedNode) {
        let isFromListener = node.configuration.reach != nil && Reach.dialsFromListeningPort(to: to.ip)
        guard let (index, isAimed) = target(to, from: node), index != node.index,
            let arrival = network.dial(
                from: node.index, to: index, .syn(isFromListener: isFromListener, isAimed: isAimed), now: now)
        else { return schedule(.refused(id), at: now + links.connectTimeout, node.remote(id)) }
        connect(id, of: node, to: nodes[index], key: key, arrival: arrival)
    }

    /// Establishes a connection: at the target when the SYN arrives, and at the dialer after a round trip.
    func connect(_ id: ConnectionID, of node: SimulatedNode, to target: SimulatedNode, key: PublicKey, arrival: Instant)
    {
        let near = node.remote(id)
        let established = arrival + network.delay(target.index, node.index)
        guard target.isRunning, target.outage != .tcp, node.outage != .tcp else {
            return schedule(.refused(id), at: established, near)
        }
        let far = target.remote(target.accept())
        schedule(.connected(far.connection, to: near, key: nil, remoteIsReady: established), at: arrival, far)
        schedule(.connected(id, to: far, key: key, remoteIsReady: arrival), at: established, near)
    }

    /// All nodes with local network discovery share one network segment.
    private func multicast(_ bytes: [UInt8], from node: SimulatedNode) {
        for other in nodes where other.isRunning && other.configuration.peerSources.localNetwork {
            schedule(.multicast(bytes, from: node.endpoint.ip), at: now + .milliseconds(1), other.remote())
        }
    }
}
