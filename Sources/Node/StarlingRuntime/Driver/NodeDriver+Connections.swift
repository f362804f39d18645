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
        home.execute {
            self.links[handler.id] = Link(handler: handler)
            self.traffic.connectionsAccepted += 1
            if self.isStopping {
                handler.eventLoop.execute { handler.abort() }
            } else {
                self.handle(.accepted(handler.id, from: endpoint))
            }
        }
    }

    func connectionOpened(_ connection: ConnectionHandler) {
        let local = connection.localEndpoint
        home.execute { self.links[connection.id]?.localEndpoint = local }
    }

    func connection(_ connection: ConnectionHandler, saw events: [ConnectionEvent], weight: Int) {
        home.execute {
            if case .closed(let cause) = events.last {
                self.links[connection.id]?.hasEnded = true
                self.setup.logger.trace(
                    "connection ended", metadata: ["connection": "\(connection.id)", "cause": "\(cause)"])
            }
            self.handle(.connection(connection.id, events))
            connection.taken(weight)
        }
    }

    func connection(_ connection: ConnectionHandler, isCongested: Bool) {
        home.execute { self.handle(.congested(connection.id, isCongested)) }
    }

    func connectionClosed(_ connection: ConnectionHandler) {
        home.execute {
            guard let link = self.links.removeValue(forKey: connection.id) else { return }
            if !link.hasEnded { self.endedUnopened(connection, dialed: link.dialed) }
            self.checkIdle()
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
