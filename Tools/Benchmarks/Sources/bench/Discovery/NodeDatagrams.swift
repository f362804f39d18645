import Foundation
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingEthNode
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO

/// Pings of discv5 that a whole node answers, on real sockets: from many nodes with a session each, because a node answers each
/// of them a limited number of times.
enum NodeDatagrams {
    private static let group = DiscoveryFigures.group
    private static let sockets = 64
    /// As many sessions as one address may have.
    private static let peersPerSocket = 16
    /// Within the burst that a node answers.
    private static let pingsPerPeer = 80
    /// The number of datagrams that wait in the buffers of the kernel at a time.
    private static let window = 64

    static func figures() async throws -> [Figure] {
        var system = SystemRandomNumberGenerator()
        let (service, contact) = try await start(.generate(using: &system))
        var random = NodeRandom(seed: system.next())
        var peers: [DatagramPeer] = []
        for _ in 0..<sockets {
            let port = try DatagramPort(to: contact.udpPort)
            for _ in 0..<peersPerSocket { peers.append(try DatagramPeer(port, of: contact.publicKey, &random)) }
        }
        // The ping that the node sends back to each of them has been answered, or is forgotten.
        try await Task.sleep(for: .seconds(2))
        for peer in peers { peer.port.drain() }
        let pings = (0..<pingsPerPeer).map { _ in peers.map { ($0.port, $0.ping(&random)) } }
        let (start, startOwn, startWall) = (Clock.process, Clock.thread, Clock.wall)
        var answers = 0
        for round in pings {
            for first in stride(from: 0, to: round.count, by: window) {
                let part = round[first..<min(first + window, round.count)]
                for (port, datagram) in part { port.send(datagram) }
                for (port, _) in part where port.receive(within: 100) != nil { answers += 1 }
            }
        }
        let node = (Clock.process - start) - (Clock.thread - startOwn)
        let wall = Clock.wall - startWall
        await service.stop()
        guard answers > peers.count * pingsPerPeer * 9 / 10 else {
            throw BenchFailure.unexpected("\(answers) answers to \(peers.count * pingsPerPeer) pings")
        }
        return [
            Figure(
                group, "discv5 pings answered by a whole node, CPU of the node: each", node / Double(answers) / 1e3,
                "us"),
            Figure(
                group, "discv5 pings answered by a whole node and one core", Double(answers) * 1e9 / node, "/s"),
            Figure(group, "the same by the clock, one client", Double(answers) * 1e9 / wall, "/s"),
        ]
    }

    /// A node that takes part in discovery on a port of loopback.
    static func start(_ key: PrivateKey) async throws -> (NodeService, NodeContact) {
        let bare = ChainNodeConfiguration.bare(key: key, clientID: "Starling/bench", port: 0)
        var node = bare.node
        node.discovery = .v5
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [bare.chain])
        try await service.start()
        return (service, try await service.snapshot.contact)
    }
}

/// A node with a session, which only sends pings.
private struct DatagramPeer {
    let port: DatagramPort
    private let id: NodeID
    private let node: NodeID
    private let writingKey: [UInt8]

    /// Begins a session, and answers the ping that the node sends back.
    init(_ port: DatagramPort, of node: PublicKey, _ random: inout NodeRandom) throws {
        self.port = port
        self.node = node.nodeID
        let key = PrivateKey.generate(using: &random)
        id = key.publicKey.nodeID
        var draft = NodeRecordDraft()
        draft.setAddress(.loopback)
        draft.set(NodeRecord.Key.udp, integer: UInt64(port.number))
        let record = try draft.signed(seq: 1, by: key)
        let probe = PacketV5(.message(from: id), nonce: random.bytes(12), maskingIV: random.bytes(16))
        port.send(probe.masked(for: self.node, message: random.bytes(20)))
        guard
            let challenge = Self.packet(
                port, for: id, where: { if case .whoareyou = $0.authdata { true } else { false } })
        else { throw BenchFailure.unexpected("a node that doesn't answer over UDP") }
        let hello = MessageV5(requestID: [1], .ping(recordSeq: 1))
        let (answer, keys) = try HandshakeV5.answer(to: challenge.head, of: node, by: key, record, hello, &random)
        writingKey = keys.initiator
        port.send(answer)
        // The pong comes first, then a ping.
        for _ in 0..<2 {
            guard let packet = Self.packet(port, for: id, where: { _ in true }),
                let plaintext = AES128GCM.open(
                    packet.message, key: keys.recipient, nonce: packet.nonce, authenticating: packet.head),
                case let message = try MessageV5(plaintext), case .ping = message.body
            else { continue }
            let endpoint = Endpoint(ip: .loopback, port: 30303)
            port.send(seal(MessageV5(requestID: message.requestID, .pong(recordSeq: 1, to: endpoint)), &random))
        }
    }

    /// The next packet of a kind to one of the nodes behind a port.
    private static func packet(_ port: DatagramPort, for id: NodeID, where isWanted: (PacketV5) -> Bool) -> PacketV5? {
        while let datagram = port.receive(within: 500) {
            if let packet = try? PacketV5(datagram: datagram[...], to: id), isWanted(packet) { return packet }
        }
        return nil
    }

    private func seal(_ message: MessageV5, _ random: inout NodeRandom) -> [UInt8] {
        let packet = PacketV5(.message(from: id), nonce: random.bytes(12), maskingIV: random.bytes(16))
        return packet.masked(
            for: node,
            message: AES128GCM.seal(
                message.encoded, key: writingKey, nonce: packet.nonce, authenticating: packet.head))
    }

    func ping(_ random: inout NodeRandom) -> [UInt8] {
        seal(MessageV5(requestID: [1, 2, 3, 4, 5], .ping(recordSeq: 1)), &random)
    }
}

/// A UDP socket on loopback that is connected to one port.
private final class DatagramPort {
    private let descriptor: Int32
    let number: UInt16

    init(to port: UInt16) throws {
        descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        let descriptor = descriptor
        let isConnected = withUnsafeMutablePointer(to: &address) { address in
            address.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                var length = socklen_t(MemoryLayout<sockaddr_in>.size)
                return connect(descriptor, address, length) == 0 && getsockname(descriptor, address, &length) == 0
            }
        }
        number = UInt16(bigEndian: address.sin_port)
        guard isConnected else { throw BenchFailure.unexpected("no UDP on loopback") }
    }

    deinit { _ = close(descriptor) }

    func send(_ datagram: [UInt8]) { _ = Foundation.send(descriptor, datagram, datagram.count, 0) }

    /// The next datagram; nil if none comes in time.
    func receive(within milliseconds: Int32) -> [UInt8]? {
        var polled = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        guard poll(&polled, 1, milliseconds) == 1 else { return nil }
        var buffer = [UInt8](repeating: 0, count: PacketV5.maxByteCount)
        let count = recv(descriptor, &buffer, buffer.count, 0)
        return count > 0 ? Array(buffer.prefix(count)) : nil
    }

    func drain() { while receive(within: 0) != nil {} }
}
