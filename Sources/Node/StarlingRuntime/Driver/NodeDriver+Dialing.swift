import DevP2P
import Files
import Logging
import NIOCore
import NIOPosix
import NodeCore
import Primitives
import Reach

// The connections that this node opens: dials, punches, and dials back.
extension NodeDriver {
    func dial(_ id: ConnectionID, _ endpoint: Endpoint, _ key: PublicKey) {
        guard !isStopping else { return handle(.dialFailed(id)) }
        guard FileDescriptors.areSpare else { return postpone(id) }
        traffic.connectionsDialed += 1
        setup.logger.trace("dialing", metadata: ["connection": "\(id)", "endpoint": "\(endpoint)"])
        let handler = ConnectionHandler(
            id: id, role: .initiator(to: key), on: loops.group.next(), setup: setup, owner: self)
        links[id] = Link(handler: handler, dialed: endpoint.ip)
        if let proxy = setup.proxy {
            let target = proxiedNames.target(endpoint)
            handler.eventLoop.execute { proxy.dial(target, for: handler).whenFailure(handler.connectionFailed) }
        } else if let listening = surroundings?.listening, Reach.dialsFromListeningPort(to: endpoint.ip) {
            Dialer.dial(endpoint, from: listening, for: handler)
        } else {
            Dialer.dial(endpoint, for: handler)
        }
    }

    func carryOut(_ order: ReachOrder) {
        guard let surroundings, FileDescriptors.areSpare else { return }
        let (loop, listening, acceptor) = (loops.group.next(), surroundings.listening, surroundings.acceptor)
        let timeout: Duration = Reach.punchTime * core.configuration.timeoutScale
        switch order {
        case .dialBack(let endpoint):
            Dialer.bootstrap(on: loop, from: Endpoint(ip: listening.ip, port: 0), to: endpoint, timeout: timeout)
                .connect(to: SocketAddress(endpoint)).whenSuccess { $0.close(promise: nil) }
        case .punch(let endpoint, let key):
            loop.execute {
                Dialer.bootstrap(on: loop, from: listening, to: endpoint, timeout: timeout)
                    .connect(to: SocketAddress(endpoint)).whenSuccess { channel in
                        guard let handler = acceptor.accept(channel, as: .initiator(to: key)) else {
                            return channel.close(promise: nil)
                        }
                        do { try handler.begin(on: channel) } catch { handler.connectionFailed(error) }
                    }
            }
        }
    }

    /// Tells the node what has changed in the machine's network.
    func watchNetwork() {
        guard let input = surroundings?.watch.look(at: NodeClock.systemTime()) else { return }
        handle(.reach(input))
        // Routes come a moment after the address.
        for mapper in surroundings?.mappers ?? [] { mapper.renew(in: .milliseconds(500)) }
    }
}

/// What the driver of a node with `Reach` has besides.
struct Surroundings {
    /// Where the listener is bound.
    let listening: Endpoint
    let acceptor: Acceptor
    var watch: NetworkWatch
    /// One for each address family; empty without port mapping.
    let mappers: [PortMapper]
}
