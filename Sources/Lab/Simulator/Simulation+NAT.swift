import StarlingNAT
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

// NAT port mapping and NAT traversal.
extension Simulation {
    /// The external port that a symmetric NAT uses for destination node 0. Later nodes get consecutive ports.
    private static let firstMappedPort = 32_768

    /// Returns the node at an endpoint. `isAimed` is false if the node's symmetric NAT maps another port for this
    /// sender.
    func target(_ endpoint: Endpoint, from sender: SimulatedNode) -> (index: Int, isAimed: Bool)? {
        if network.hasNAT, let index = nodeByAddress[endpoint.ip], network.isBehindSymmetricNAT(index) {
            return (index, endpoint.port == Self.mappedPort(for: sender))
        }
        return nodeByEndpoint[endpoint].map { ($0, true) }
    }

    /// Returns the source endpoint that `other` observes on packets from one of the node's ports.
    func source(_ node: SimulatedNode, port: UInt16, at other: SimulatedNode) -> Endpoint {
        Endpoint(
            ip: node.endpoint.ip, port: network.isBehindSymmetricNAT(node.index) ? Self.mappedPort(for: other) : port)
    }

    private static func mappedPort(for node: SimulatedNode) -> UInt16 {
        UInt16(firstMappedPort + node.index % firstMappedPort)
    }

    /// Performs a dial-back or a hole punch.
    ///
    /// - Parameter attempt: the number of SYNs sent so far.
    func perform(_ order: ReachOrder, attempt: Int, of node: SimulatedNode) {
        switch order {
        case .dialBack(let endpoint):
            guard let (index, isAimed) = target(endpoint, from: node),
                let arrival = network.dial(from: node.index, to: index, .syn(isAimed: isAimed), now: now)
            else { return }
            schedule(.dialedBack(from: node.endpoint.ip), at: arrival, nodes[index].remote())
        case .punch(let endpoint, let key):
            guard let (index, isAimed) = target(endpoint, from: node), nodes[index].isRunning else { return }
            // TCP simultaneous open: both nodes' punches use the same ports, so they form one connection.
            let pair = [min(index, node.index), max(index, node.index)]
            guard lastPunches[pair].map({ now - $0 > Reach.punchTime }) ?? true else { return }
            let ports = PacketPorts.syn(isFromListener: true, isAimed: isAimed)
            guard let arrival = network.dial(from: node.index, to: index, ports, now: now) else {
                guard attempt < 2 else { return }
                return schedule(
                    .punchRetry(order, attempt: attempt + 1), at: now + .seconds(1 << attempt), node.remote())
            }
            lastPunches[pair] = now
            connect(node.accept(), of: node, to: nodes[index], key: key, arrival: arrival)
        }
    }
}
