package import Logging
package import NIOCore
import NIOPosix
package import StarlingDiscovery
package import StarlingEthCrypto
package import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// A discovery-only node, such as a bootnode. It has a UDP port but no TCP port, and many can run in one process.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `loop`.
package final class DiscoveryNode: NIOScheduledCallbackHandler, @unchecked Sendable {
    /// The node record (ENR), with the port that was bound.
    package let record: NodeRecord

    private let loop: any EventLoop
    private let clock: NodeClock
    private let socket: DatagramSocket
    private var discovery: NodeDiscovery
    private var timer = DeadlineTimer()

    /// Starts a node.
    ///
    /// - Parameters:
    ///   - host: the address to listen on, and to advertise. If it is unspecified, the node learns its address from
    ///     other nodes.
    ///   - port: the UDP port, 0 for any free one.
    /// - Throws: if the port can't be bound.
    package static func start(
        _ key: PrivateKey, versions: DiscoveryVersions, host: String, port: UInt16, bootnodes: [NodeContact],
        logger: Logger = Logger(label: "starling.discovery")
    ) async throws(BindError) -> DiscoveryNode {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let socket = try await DatagramSocket.bind(host: host, port: port, on: loop, logger: logger)
        let clock = NodeClock()
        let bound = IPAddress(host) ?? .unspecified
        let discovery = try? NodeDiscovery(
            key: key, versions: versions, ip: bound.isUnspecified ? .loopback : bound,
            learning: bound.isUnspecified ? .all : [], udpPort: socket.port, tcpPort: 0, bootnodes: bootnodes,
            random: .system(), now: clock.now)
        guard var discovery else { preconditionFailure("a record without entries is small enough") }
        discovery.reachable = AddressFamilies(reachableFrom: bound)
        discovery.verifiesAll = false
        let node = DiscoveryNode(discovery, socket, on: loop, clock)
        loop.execute { node.open() }
        return node
    }

    private init(_ discovery: NodeDiscovery, _ socket: DatagramSocket, on loop: any EventLoop, _ clock: NodeClock) {
        record = discovery.localRecord
        self.discovery = discovery
        self.socket = socket
        self.loop = loop
        self.clock = clock
    }

    private func open() {
        socket.open { [weak self] datagrams in
            guard let self else { return }
            for datagram in datagrams {
                self.discovery.receive(datagram.bytes[...], from: datagram.from, now: self.clock.now)
            }
            self.drainEffects()
        }
        drainEffects()
    }

    /// Called by the event loop at the deadline.
    package func handleScheduledCallback(eventLoop: some EventLoop) {
        timer.fired()
        discovery.wall = WallClock(offset: clock.wallOffset)
        discovery.deadlineReached(now: clock.now)
        drainEffects()
    }

    private func drainEffects() {
        while case let effects = discovery.takeEffects(), !effects.isEmpty {
            for effect in effects {
                switch effect {
                case .send(let bytes, let endpoint): socket.send(bytes, to: endpoint)
                // This node serves no TALK protocol.
                case .talkRequested(let request): discovery.respond(to: request, with: [], now: clock.now)
                case .found, .entryPointSilent, .returned, .endpointChanged, .talkEnded: break
                }
            }
        }
        timer.set(discovery.deadline, on: loop, clock: clock, calling: self)
    }

    /// The current node record, whose address may have been learned from other nodes, and the nodes that responded
    /// recently.
    package var state: (record: NodeRecord, found: [NodeContact]) {
        get async {
            let state = try? await loop.submit { (self.discovery.localRecord, self.discovery.liveContacts) }.get()
            return state ?? (record, [])
        }
    }

    /// Closes the port.
    package func stop() async {
        let closed = try? await loop.submit {
            self.timer.cancel()
            return self.socket.close()
        }.get()
        try? await closed?.get()
    }
}
