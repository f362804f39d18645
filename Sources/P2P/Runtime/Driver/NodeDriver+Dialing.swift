import Logging
import NIOCore
import NIOPosix
import StarlingDevP2P
import StarlingEthCrypto
import StarlingFiles
import StarlingNodeCore
import StarlingPrimitives

// Outbound connections and network changes.
extension NodeDriver {
    func dial(_ id: ConnectionID, _ endpoint: Endpoint, _ key: PublicKey) {
        guard !isStopping else { return handle(.dialFailed(id)) }
        guard FileDescriptors.areSpare else { return postponeDial(id) }
        traffic.connectionsDialed += 1
        setup.logger.trace("dialing", metadata: ["connection": "\(id)", "endpoint": "\(endpoint)"])
        // Only TCP goes through a proxy, and a cluster's cut link must stop a dial on any transport.
        let mayUseTransports = setup.proxy == nil && setup.faults?.isCut(to: endpoint) != true
        let stream: EventLoopFuture<TransportStream>? =
            mayUseTransports ? transports.flatMap { core.contactForTransports(key.nodeID).flatMap($0.dial) } : nil
        let handler = ConnectionHandler(
            id: id, role: .initiator(to: key), on: stream?.eventLoop ?? loops.group.next(), setup: setup, owner: self)
        connections[id] = ConnectionState(handler: handler, dialed: endpoint.ip)
        if let proxy = setup.proxy {
            let target = proxiedNames.target(endpoint)
            handler.eventLoop.execute { proxy.dial(target, for: handler).whenFailure(handler.connectionFailed) }
        } else {
            Dialer.dial(endpoint, preferring: stream, listening: natTraversal?.listening, for: handler)
        }
    }

    /// Notifies the node of address changes and of a resume from suspend, and then renews the port mappings.
    func pollNetwork() {
        guard let input = natTraversal?.monitor.poll(at: NodeClock.systemTime()) else { return }
        handle(.reach(input))
        // Routes appear shortly after the address.
        for mapper in natTraversal?.mappers ?? [] { mapper.renew(in: .milliseconds(500)) }
    }
}
