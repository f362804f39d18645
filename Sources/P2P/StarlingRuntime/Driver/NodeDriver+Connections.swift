import DevP2P
import EthCrypto
import Logging
import NIOCore
import NodeCore
import Primitives

// Events of connections, which come from their event loops and go to the home loop.
extension NodeDriver: ConnectionOwner {
    /// A peer has connected. The handler's events come from the same loop, so they reach the node after this.
    func accepted(_ handler: ConnectionHandler, from endpoint: Endpoint) {
        post(.accepted(from: endpoint), of: handler)
    }

    func connectionOpened(_ connection: ConnectionHandler) {
        let socket: OpenedSocket = OpenedSocket(
            local: connection.localEndpoint, streamRemote: connection.streamRemote, transport: connection.transport)
        post(.opened(socket), of: connection)
    }

    func connection(_ connection: ConnectionHandler, saw events: [ConnectionEvent], weight: Int) {
        post(.events(events, weight: weight), of: connection)
    }

    func connection(_ connection: ConnectionHandler, isCongested: Bool) {
        post(.congested(isCongested), of: connection)
    }

    func connectionClosed(_ connection: ConnectionHandler) { post(.closed, of: connection) }

    private func post(_ report: ConnectionInbox.Report, of connection: ConnectionHandler) {
        if inbox.append(report, of: connection) { home.execute { self.drainInbox() } }
    }

    private func drainInbox() {
        inbox.drain(batches: pass, each: handle)
        flush()
    }

    private func handle(_ report: ConnectionInbox.Report, of connection: ConnectionHandler) {
        let id: ConnectionID = connection.id
        switch report {
        case .accepted(let endpoint):
            links[id] = Link(handler: connection)
            traffic.connectionsAccepted += 1
            if isStopping {
                connection.eventLoop.execute { connection.abort() }
            } else {
                pass(.accepted(id, from: endpoint))
            }
        case .opened(let socket): links[id]?.opened = socket
        case .events(let events, _):
            if case .closed(let cause) = events.last {
                links[id]?.hasEnded = true
                setup.logger.trace("connection ended", metadata: ["connection": "\(id)", "cause": "\(cause)"])
            }
        case .congested(let isCongested): pass(.congested(id, isCongested))
        case .closed:
            if let link = links.removeValue(forKey: id), !link.hasEnded {
                endedUnopened(connection, dialed: link.dialed)
            }
        }
    }

    /// Stops or resumes taking events from a connection.
    func pause(_ id: ConnectionID, _ isPaused: Bool) {
        guard let handler = links[id]?.handler else { return }
        handler.eventLoop.execute { handler.pause(isPaused) }
    }

    private func endedUnopened(_ connection: ConnectionHandler, dialed ip: IPAddress?) {
        guard let ip, case .initiator(let key) = connection.role else {
            return handle(.connection(connection.id, [.closed(.network)]))
        }
        traffic.dialsFailed += 1
        guard let error = connection.failure, !connection.isAborted else { return handle(.dialFailed(connection.id)) }
        let ofProxy: Obstacle? = (error as? SOCKSProxy.Failure).flatMap { setup.proxy?.obstacle($0) }
        let obstacle: Obstacle = ofProxy ?? .ofDial(error, to: ip)
        diagnostics.dialFailed(to: key.nodeID, obstacle, in: core, now: now)
        if obstacle.scope != .transient { diagnose() }
        if isScarcity(error) { return postpone(connection.id) }
        handle(obstacle.scope == .proxy ? .dialPostponed(connection.id) : .dialFailed(connection.id))
    }
}
