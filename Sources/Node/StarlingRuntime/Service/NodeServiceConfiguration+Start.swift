import DevP2P
import NIOCore
import NodeCore
import Primitives
import Reach
import StarlingAdmission

// The parts of a service's start that follow from its configuration.
extension NodeServiceConfiguration {
    /// The capabilities that the node has without registering them.
    var builtInCapabilities: [CapabilityName] {
        NodeCore.builtIn + (node.reach == nil ? [] : [ReachCapability.name])
            + (node.admission == nil ? [] : [AdmissionGate.name]) + (node.browsers == nil ? [] : [TopicRelay.name])
    }

    func bindMulticast(on loop: any EventLoop) async throws(NodeServiceError) -> MulticastSocket? {
        guard node.peerSources.localNetwork else { return nil }
        do throws(BindError) {
            return try await MulticastSocket.bind(host: bindHost, on: loop, logger: logger)
        } catch {
            throw .bind(error)
        }
    }

    /// Returns the node's configuration, completed with the bound sockets and this machine's resources.
    func node(boundTo listener: Listener, udpPort: UInt16?) -> NodeConfiguration {
        var node: NodeConfiguration = node
        // A node that takes no peers announces no port for them.
        if node.tcpPort == 0, node.maxPeers > 0 { node.tcpPort = listener.port }
        node.addresses.reachable.formIntersection(AddressFamilies(reachableFrom: listener.endpoint?.ip))
        if node.udpPort == 0 { node.udpPort = udpPort ?? 0 }
        // Half of the cores serve peers, on threads in addition to those for the node's own jobs.
        node.maxServing = max(1, System.coreCount / 2)
        return node
    }
}
