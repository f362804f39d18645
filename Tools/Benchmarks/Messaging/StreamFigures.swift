import StarlingP2P

/// A byte stream compared with raw RLPx messages on the same connection. Both carry incompressible data in 64 KiB frames.
///
/// The stream is measured with writes of 1 MiB and of 64 KiB, because each write costs a round trip to the event loop.
enum StreamFigures {
    private struct Header: P2PMessage {}

    private static let block: [UInt8] = MessagingBench.noise(64 << 10)
    private static let rounds: Int = 3

    static func measure(megabytes: Int) async throws -> [Figure] {
        let settings = MessagingBench.settings
        return try await P2PNode.run("bench", settings: settings, capabilities: [RawPump(block: block)]) { receiver in
            try await P2PNode.run("bench", settings: settings, capabilities: [RawPump(block: block)]) { sender in
                let peer = try await sender.connect(receiver.enode)
                _ = try await rate(megabytes / 10) { try await stream($0, to: peer, at: receiver) }
                var figures = [try peakMemory(after: megabytes / 10)]
                var rates: [(stream: Double, small: Double, raw: Double)] = []
                for round in 0..<rounds {
                    let streamed = try await rate(megabytes) { try await stream($0, to: peer, at: receiver) }
                    if round == 0 { figures.append(try peakMemory(after: megabytes)) }
                    let small = try await rate(megabytes) { try await stream($0, perWrite: 1, to: peer, at: receiver) }
                    rates.append((streamed, small, try await rate(megabytes) { try await pump($0, from: sender) }))
                }
                let raw = rates.map(\.raw).sorted()[rounds / 2]
                let name = "stream of \(megabytes) MB"
                let large = throughput(name, rates.map(\.stream), raw: raw)
                return [large, throughput("\(name) in 64 KiB writes", rates.map(\.small), raw: raw)] + figures
            }
        }
    }

    private static func throughput(_ name: String, _ rates: [Double], raw: Double) -> Figure {
        let value = rates.sorted()[rounds / 2]
        return Figure(
            name: name, value: value, unit: "MB/s", besides: "raw RLPx messages", reference: raw, ratio: value / raw,
            goal: "ratio >= 0.7", isMet: value / raw >= 0.7)
    }

    private static func rate(_ megabytes: Int, _ transfer: (_ blocks: Int) async throws -> Void) async throws -> Double
    {
        let blocks = megabytes * 1_000_000 / block.count + 1
        let start = ContinuousClock.now
        try await transfer(blocks)
        return Double(blocks * block.count) / 1e6 / (ContinuousClock.now - start).inSeconds
    }

    private static func stream(_ blocks: Int, perWrite: Int = 16, to peer: RemotePeer, at receiver: P2PNode)
        async throws
    {
        async let received = receiver.streams(of: Header.self).next()?.stream.reduce(0) { $0 + $1.count }
        let stream = try await peer.openStream(Header())
        var bytes: [UInt8] = []
        // Frames are compressed separately, so the repetition doesn't make them smaller.
        for _ in 0..<perWrite { bytes += block }
        for _ in 0..<blocks / perWrite { try await stream.write(bytes) }
        for _ in 0..<blocks % perWrite { try await stream.write(block) }
        try await stream.finish()
        guard try await received == blocks * block.count else {
            throw BenchFailure(description: "the stream lost bytes")
        }
    }

    private static func pump(_ blocks: Int, from sender: P2PNode) async throws {
        let results = sender.service.events(of: RawPump.self)
        try await sender.service.send(blocks, to: RawPump.self)
        guard await results.first(where: { _ in true }) == true else {
            throw BenchFailure(description: "the peer left")
        }
    }

    private static func peakMemory(after megabytes: Int) throws -> Figure {
        guard let text = try MessagingBench.field("VmHWM", of: "/proc/self/status"), let size = Double(text.dropLast(3))
        else { throw BenchFailure(description: "/proc/self/status has no VmHWM") }
        return Figure(name: "peak memory after \(megabytes) MB", value: size / 1024, unit: "MiB")
    }
}

/// Sends a number of blocks from the node's event loop, with as many unacknowledged bytes as a stream may have.
private struct RawPump: Capability {
    /// A block, or an acknowledgement if it is empty.
    struct Message: CapabilityMessage {
        static let reservedIDs: UInt8 = 1
        let id: UInt8 = 0
        let bytes: ArraySlice<UInt8>

        init(_ bytes: ArraySlice<UInt8>) { self.bytes = bytes }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            var reader = RLPReader(payload)
            do { bytes = try reader.readBytes() } catch { throw .malformed(error) }
        }

        func encode(into writer: inout RLPWriter) { writer.write(bytes) }
    }

    typealias Command = Int
    /// Whether all blocks were acknowledged.
    typealias Event = Bool

    static let name: CapabilityName = .init("pump", version: 1)

    let block: [UInt8]
    var unsent: Int = 0
    var inFlight: Int = 0

    mutating func commandReceived(_ command: Int, _ node: inout CapabilityContext<Self>) {
        unsent = command
        send(&node)
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) { node.emit(false) }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard message.bytes.isEmpty else { return node.send(Message([]), to: peer) }
        inFlight -= 1
        send(&node)
        if inFlight == 0 { node.emit(true) }
    }

    private mutating func send(_ node: inout CapabilityContext<Self>) {
        while unsent > 0, inFlight * block.count < 2 << 20 {
            node.broadcast(Message(block[...]))
            unsent -= 1
            inFlight += 1
        }
    }
}
