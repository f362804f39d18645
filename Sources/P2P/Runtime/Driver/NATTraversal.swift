import NIOCore
import NIOPosix
import StarlingFiles
import StarlingNAT
import StarlingNodeCore
import StarlingPrimitives

/// The listener, network monitor and port mappers of a node with `Reach`.
struct NATTraversal {
    /// The TCP listener's endpoint.
    let listening: Endpoint
    let acceptor: Acceptor
    var monitor: NetworkMonitor
    /// One for each address family; empty without port mapping.
    let mappers: [PortMapper]

    /// Opens the connection of a hole punch or a dial-back.
    func perform(_ order: ReachOrder, on loop: any EventLoop, _ node: NodeConfiguration) {
        guard FileDescriptors.areSpare else { return }
        let timeout = Reach.punchTime * node.timeoutScale
        switch order {
        case .dialBack(let endpoint):
            Dialer.bootstrap(on: loop, from: Endpoint(ip: listening.ip, port: 0), to: endpoint, timeout: timeout)
                .connect(to: SocketAddress(endpoint)).whenSuccess { $0.close(promise: nil) }
        case .punch(let endpoint, let key):
            loop.execute { [listening, acceptor] in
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
}

extension NATTraversal {
    /// Returns nil for a node without `Reach`.
    init?(
        _ driver: NodeDriver, _ configuration: NodeServiceConfiguration, _ listener: Listener, udpPort: UInt16?,
        _ acceptor: Acceptor
    ) {
        guard configuration.node.reach != nil, let listening = listener.endpoint else { return nil }
        let families: [AddressFamilies] = listening.ip == .v6(0, 0) ? [.v4, .v6] : [AddressFamilies(of: listening.ip)]
        let ports = Ports(tcp: listening.port, udp: udpPort ?? 0)
        let mappers: [PortMapper] = families.compactMap { family in
            guard let mapping = configuration.portMapping else { return nil }
            return PortMapper(mapping, ports: ports, family: family, key: configuration.node.key, home: driver.home) {
                [weak driver] in driver?.handle(.reach($0))
            }
        }
        self.init(
            listening: listening, acceptor: acceptor, monitor: NetworkMonitor(bound: listening.ip), mappers: mappers)
    }
}
