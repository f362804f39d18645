import CBench
import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingQUIC
import StarlingRLP
import StarlingRuntime

/// QUIC beside TCP, between whole nodes on loopback. Both ends run in this process, so each figure covers both.
enum TransportFigures {
    private static let group: String = "transports"
    private static let rounds: Int = 7
    private static let peerCount: Int = 100

    static func all() async throws -> [Figure] {
        if let reason = QUICTransport.unavailability { throw BenchFailure.unexpected(reason) }
        var figures: [Figure] = []
        for (size, count) in [(1 << 10, 40_000), (64 << 10, 2_000)] {
            let name: String = "stream of \(size >> 10) KiB messages"
            figures += try await compare([("\(name): CPU", "ms/MB"), ("\(name): throughput", "MB/s")]) {
                try await stream(size: size, count: count, overQUIC: $0)
            }
        }
        return try await figures + compare([("connection: CPU", "ms"), ("connection: heap", "KiB")], connections)
    }

    /// Measures both transports by turns, and returns QUIC's medians beside TCP's. A ratio above 1 favours QUIC.
    private static func compare(
        _ rows: [(name: String, unit: String)], _ measure: (_ overQUIC: Bool) async throws -> [Double]
    ) async throws -> [Figure] {
        var (tcp, quic): ([[Double]], [[Double]]) = ([], [])
        for _ in 0..<rounds {
            tcp.append(try await measure(false))
            quic.append(try await measure(true))
        }
        return rows.enumerated().map { index, row in
            let medians: [Double] = [quic, tcp].map { $0.map { $0[index] }.sorted()[rounds / 2] }
            let ratio: Double = row.unit == "MB/s" ? medians[0] / medians[1] : medians[1] / medians[0]
            var figure: Figure = Figure(group, row.name, medians[0], row.unit)
            (figure.besides, figure.reference, figure.ratio) = ("TCP", medians[1], ratio)
            if row.unit == "ms/MB" { (figure.goal, figure.isMet) = ("ratio >= 0.67", ratio >= 1 / 1.5) }
            return figure
        }
    }

    private static func stream(size: Int, count: Int, overQUIC: Bool) async throws -> [Double] {
        let (sender, receiver): (NodeService, NodeService) = try await (node(overQUIC), node(overQUIC))
        try await connect(sender, to: receiver, overQUIC: overQUIC)
        let done: AsyncStream<Bool> = sender.events(of: Pump.self)
        let (cpu, wall): (Double, Double) = (Clock.process, Clock.wall)
        try await sender.send((.noise(size), count), to: Pump.self)
        guard await done.first(where: { _ in true }) == true else { throw BenchFailure.unexpected("a lost peer") }
        let megabytes: Double = Double(size * count) / 1e6
        let results: [Double] = [(Clock.process - cpu) / 1e6 / megabytes, megabytes / ((Clock.wall - wall) / 1e9)]
        for service in [sender, receiver] { await service.stop() }
        return results
    }

    /// From the dial to an open session. Each node connects to another hub first, which allocates its socket's buffers.
    private static func connections(overQUIC: Bool) async throws -> [Double] {
        var nodes: [NodeService] = []
        for _ in 0..<peerCount + 2 { nodes.append(try await node(overQUIC)) }
        try await connect(nodes[0], to: nodes[1], overQUIC: overQUIC)
        for node in nodes.dropFirst(2) { try await connect(node, to: nodes[0], overQUIC: overQUIC) }
        let hub: NodeContact = try await nodes[1].snapshot.contact
        let (cpu, heap): (Double, Double) = (Clock.process, Double(bench_heap_bytes()))
        for node in nodes.dropFirst(2) { try await connect(node, to: hub) }
        let totals: [Double] = [(Clock.process - cpu) / 1e6, (Double(bench_heap_bytes()) - heap) / 1024]
        try await check(nodes[1], overQUIC: overQUIC)
        await withDiscardingTaskGroup { group in for node in nodes { group.addTask { await node.stop() } } }
        return totals.map { $0 / Double(peerCount) }
    }

    private static func node(_ hasQUIC: Bool) async throws -> NodeService {
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        var node: NodeConfiguration = NodeConfiguration(
            key: .generate(using: &random), clientID: "Starling/bench", udpPort: 0, tcpPort: 0)
        (node.discoveryEnabled, node.maxPeers) = (false, 2 * peerCount)
        var configuration: NodeServiceConfiguration = NodeServiceConfiguration(node: node)
        (configuration.bindHost, configuration.transports) = ("127.0.0.1", hasQUIC ? [QUICTransport(port: 0)] : [])
        let service: NodeService = NodeService(configuration: configuration, store: MemoryStore())
        try await service.register(Pump())
        try await service.start()
        return service
    }

    private static func connect(_ node: NodeService, to other: NodeService, overQUIC: Bool) async throws {
        try await connect(node, to: other.snapshot.contact)
        try await check(node, overQUIC: overQUIC)
    }

    private static func connect(_ node: NodeService, to contact: NodeContact) async throws {
        let events: AsyncStream<NodeEvent> = node.events()
        try await node.addPeer(contact)
        for await case .peerConnected in events { return }
    }

    private static func check(_ node: NodeService, overQUIC: Bool) async throws {
        guard try await node.snapshot.sockets.transports.values.allSatisfy({ $0 == (overQUIC ? "quic" : "tcp") }) else {
            throw BenchFailure.unexpected("a connection over the wrong transport")
        }
    }
}

/// Sends a payload to its peer many times, with up to 1 MiB unacknowledged.
private struct Pump: Capability {
    /// Message 0 is a payload, and message 1 acknowledges `batchBytes` of them.
    struct Message: CapabilityMessage {
        static let reservedIDs: UInt8 = 2

        let id: UInt8
        var bytes: [UInt8] = []

        init(id: UInt8, bytes: [UInt8] = []) { (self.id, self.bytes) = (id, bytes) }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            var reader: RLPReader = RLPReader(payload)
            self.init(id: id, bytes: Array((try? reader.readBytes()) ?? []))
        }

        func encode(into writer: inout RLPWriter) { writer.write(bytes) }
    }

    typealias Command = (payload: [UInt8], count: Int)
    /// Whether everything was acknowledged before the peer left.
    typealias Event = Bool

    static let name: CapabilityName = CapabilityName("pump", version: 1)
    static let limits: IngressLimits = IngressLimits(
        maxMessageBytes: 1 << 17, maxBufferedBytes: 4 << 20, maxBufferedMessages: 4096)
    private static let batchBytes: Int = 64 << 10

    private var payload: [UInt8] = []
    private var (unsentBatches, unacknowledgedBatches, receivedBytes): (Int, Int, Int) = (0, 0, 0)

    mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        (payload, unsentBatches) = (command.payload, command.count * command.payload.count / Self.batchBytes)
        send(&node)
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) { node.emit(false) }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        if message.id == 0 {
            receivedBytes += message.bytes.count
            if receivedBytes.isMultiple(of: Self.batchBytes) { node.send(Message(id: 1), to: peer) }
        } else {
            unacknowledgedBatches -= 1
            send(&node)
            if unacknowledgedBatches == 0 { node.emit(true) }
        }
    }

    private mutating func send(_ node: inout CapabilityContext<Self>) {
        while unacknowledgedBatches < 16, unsentBatches > 0 {
            for _ in 0..<Self.batchBytes / payload.count { node.broadcast(Message(id: 0, bytes: payload)) }
            (unsentBatches, unacknowledgedBatches) = (unsentBatches - 1, unacknowledgedBatches + 1)
        }
    }
}
