import Logging
import NIOCore
import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeCore
import StarlingPrimitives

// Forwards connection events from their event loops to the home loop.
extension NodeDriver: ConnectionOwner {
    /// A peer has connected. The handler's events come from the same loop, so they reach the node after this.
    func accepted(_ handler: ConnectionHandler, from endpoint: Endpoint) {
        enqueue(.accepted(from: endpoint), of: handler)
    }

    func connectionOpened(_ connection: ConnectionHandler) { enqueue(.opened(connection.socket), of: connection) }

    func connection(_ connection: ConnectionHandler, received events: [ConnectionEvent], weight: Int) {
        let mayWait = recentGossip.covers(events, weight: weight, now: connection.now)
        enqueue(.events(events, weight: weight), of: connection, mayWait: mayWait)
    }

    func connection(_ connection: ConnectionHandler, wrote bytes: Int) { enqueue(.written(bytes), of: connection) }

    func connection(_ connection: ConnectionHandler, measured arrival: Arrival) {
        // Only a slow message's progress is urgent. The events of whole messages wake the home loop if they need to.
        enqueue(.arrived(arrival), of: connection, mayWait: !arrival.isPartial)
    }

    func connectionClosed(_ connection: ConnectionHandler) { enqueue(.closed, of: connection) }

    private func enqueue(_ report: ConnectionInbox.Report, of connection: ConnectionHandler, mayWait: Bool = false) {
        guard inbox.append(report, of: connection, mayWait: mayWait) else { return }
        home.execute {
            self.drainInbox()
            self.flush()
        }
    }

    /// Passes the connections' reports to the node. The caller must flush.
    func drainInbox() { inbox.drain(batches: deliver, each: handle) }

    private func handle(_ report: ConnectionInbox.Report, of connection: ConnectionHandler) {
        let id = connection.id
        switch report {
        case .accepted(let endpoint):
            connections[id] = ConnectionState(handler: connection)
            traffic.connectionsAccepted += 1
            if isStopping {
                connection.eventLoop.execute { connection.abort() }
            } else {
                deliver(.accepted(id, from: endpoint))
            }
        case .opened(let socket): connections[id]?.opened = socket
        case .events(let events, _):
            if case .closed(let cause) = events.last {
                connections[id]?.hasEnded = true
                setup.logger.trace("connection ended", metadata: ["connection": "\(id)", "cause": "\(cause)"])
            }
        case .arrived(let arrival): deliver(.arrived(id, arrival))
        case .written(let bytes): deliver(.written(id, bytes: bytes))
        case .closed:
            if let state = connections.removeValue(forKey: id), !state.hasEnded {
                handleFailedOpen(connection, dialed: state.dialed)
            }
        }
    }

    /// Pauses or resumes event delivery from a connection.
    func pause(_ id: ConnectionID, _ isPaused: Bool) {
        guard let handler = connections[id]?.handler else { return }
        handler.eventLoop.execute { handler.pause(isPaused) }
    }

    private func handleFailedOpen(_ connection: ConnectionHandler, dialed ip: IPAddress?) {
        guard let ip, case .initiator(let key) = connection.role else {
            return handle(.connection(connection.id, [.closed(.network)]))
        }
        traffic.dialsFailed += 1
        guard let error = connection.failure, !connection.isAborted else { return handle(.dialFailed(connection.id)) }
        let proxyObstacle = (error as? SOCKSProxy.Failure).flatMap { setup.proxy?.obstacle($0) }
        let obstacle = proxyObstacle ?? .ofDial(error, to: ip)
        diagnostics.dialFailed(to: key.nodeID, obstacle, in: core, now: now)
        if obstacle.scope != .transient { emitDiagnostics() }
        if isResourceExhaustion(error) { return postponeDial(connection.id) }
        handle(obstacle.scope == .proxy ? .dialPostponed(connection.id) : .dialFailed(connection.id))
    }
}
