import NIOCore
import StarlingAdmission
import StarlingDevP2P
import StarlingNAT
import StarlingNodeCore
import StarlingPrimitives
import Synchronization

// The startup steps that depend only on the configuration.
extension NodeServiceConfiguration {
    /// The capabilities that the node has without registering them.
    var builtInCapabilities: [CapabilityName] {
        NodeCore.builtIn + (node.reach == nil ? [] : [ReachCapability.name])
            + (node.admission == nil ? [] : [AdmissionGate.name]) + (node.browsers == nil ? [] : [TopicRelay.name])
    }

    /// Binds the TCP port, and the UDP port if discovery is enabled.
    func bindPorts(
        on host: String, home: any EventLoop, children: any EventLoopGroup, _ acceptor: Acceptor
    ) async throws(BindError) -> (Listener, DatagramSocket?) {
        let listener = try await Listener.bind(
            host: host, port: tcpPort ?? node.tcpPort, on: home, children: children, logger: logger,
            onPause: { acceptor.listenerPaused() }, accept: { acceptor.accept($0) })
        guard node.discoveryEnabled else { return (listener, nil) }
        do throws(BindError) {
            let port = udpPort ?? node.udpPort
            return (listener, try await DatagramSocket.bind(host: host, port: port, on: home, logger: logger))
        } catch {
            try? await listener.close().get()
            throw error
        }
    }

    func bindMulticast(on loop: any EventLoop, _ acceptor: Acceptor) async throws(NodeServiceError) -> MulticastSocket?
    {
        guard node.peerSources.localNetwork else { return nil }
        do throws(BindError) {
            return try await MulticastSocket.bind(
                host: bindHost, allows: { address in acceptor.policy.withLock { $0?.allows(address) ?? true } },
                on: loop, logger: logger)
        } catch {
            throw .bind(error)
        }
    }

    /// Returns the node's configuration, completed with the bound sockets and this machine's resources.
    func node(boundTo listener: Listener, udpPort: UInt16?) -> NodeConfiguration {
        var node = node
        // A node that accepts no peers advertises no TCP port.
        if node.tcpPort == 0, node.maxPeers > 0 { node.tcpPort = listener.port }
        node.addresses.reachable.formIntersection(AddressFamilies(reachableFrom: listener.endpoint?.ip))
        if node.udpPort == 0 { node.udpPort = udpPort ?? 0 }
        // Half of the cores serve peers, on threads in addition to those for the node's own jobs.
        node.maxServing = max(1, System.coreCount / 2)
        return node
    }
}
