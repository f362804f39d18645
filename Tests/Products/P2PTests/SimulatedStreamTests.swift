import Testing

@testable import StarlingMessaging
@testable import StarlingTesting

@Suite("Byte streams in the simulator")
struct SimulatedStreamTests {
    let simulation: Simulation = .init(
        seed: 1, crypto: .plain, links: LinkModel(minimumDelay: .milliseconds(20), maximumDelay: .milliseconds(21)))
    let server: SimulatedNode
    let peer: SimulatedPeer
    let local: SimulatedStream
    let remote: SimulatedStream

    init() throws {
        server = try simulation.add(MessageProtocol.tested)
        peer = try simulation.connect(simulation.add(MessageProtocol.tested), to: server)
        (local, remote) = try peer.openStream(Line(text: "file"), acceptedBy: server)
    }

    private func noise(_ count: Int) -> [UInt8] {
        var random = NodeRandom(seed: 2)
        // The block is longer than a frame, so its repetitions don't compress.
        var bytes = random.bytes(min(count, 70_001))
        while bytes.count < count { bytes += bytes }
        return Array(bytes.prefix(count))
    }

    private func startWriting(_ bytes: [UInt8], to stream: SimulatedStream) throws -> SimulatedOperation {
        try SimulatedOperation(.stream(stream.handle, .write(bytes)), at: stream.node, in: simulation)
    }

    @Test func aWriterWaitsForTheReaderAndEachDirectionEndsSeparately() throws {
        let bytes = noise(5_000_000)
        let write = try startWriting(bytes, to: local)
        simulation.run(for: .seconds(60))
        #expect(write.result == nil)
        let other = try peer.openStream(Line(text: "other"), acceptedBy: server)
        try other.local.write([1])
        #expect(try other.remote.read() == [1], "an unread stream doesn't block others")
        var received: [UInt8] = []
        while received.count < bytes.count, let chunk = try remote.read() { received += chunk }
        let isIntact = received == bytes
        #expect(isIntact)
        try local.finish()
        #expect(try remote.read() == nil)
        #expect(throws: MessageError.streamClosed) { try local.write([1]) }
        #expect(throws: MessageError.timedOut(.seconds(1))) { try local.read(timeout: .seconds(1)) }
        try remote.write([2])
        #expect(try local.read() == [2])
    }

    @Test(arguments: [false, true], [false, true])
    func onlyAFinishedStreamEndsWithoutAnError(isFinished: Bool, crashes: Bool) throws {
        try local.write([1, 2])
        if isFinished { try local.finish() }
        simulation.run(for: .seconds(1))
        if crashes { simulation.crash(local.node) } else { local.abort("disk full") }
        simulation.run(for: .seconds(1))
        let error: MessageError = crashes ? .disconnected : .rejected("disk full")
        #expect(try remote.read() == [1, 2])
        if isFinished { #expect(try remote.read() == nil) } else { #expect(throws: error) { try remote.read() } }
        if isFinished { try remote.finish() }
        #expect(throws: error) { try remote.write([3]) }
        #expect(throws: error) { try remote.finish() }
    }

    @Test func aPartialWriteAbortsTheStream() throws {
        #expect(throws: MessageError.timedOut(.seconds(30))) { try local.write(noise(3 << 20)) }
        #expect(throws: MessageError.streamClosed) { try local.finish() }
        #expect(throws: MessageError.rejected("a write was cancelled or timed out")) {
            while try remote.read() != nil {}
        }
    }

    @Test(arguments: [32_000, 250_000, 2_000_000], [false, true])
    func aStreamOnASlowLinkDoesNotDelayRequests(rate: Int, isDownload: Bool) throws {
        simulation.setLink(of: local.node, upload: Double(rate), download: Double(rate))
        let (writer, reader) = isDownload ? (remote, local) : (local, remote)
        _ = try startWriting(noise(5 * rate), to: writer)
        let start = simulation.now
        var received = 0
        var slowest = Duration.zero
        while received < 5 * rate, let chunk = try reader.read() {
            received += chunk.count
            let sent = simulation.now
            _ = try peer.request(Add(left: 1, right: 1))
            if sent - start > .seconds(1) { slowest = max(slowest, simulation.now - sent) }
        }
        #expect(slowest < .milliseconds(rate < 100_000 ? 400 : 150))
        #expect(simulation.now - start < .seconds(6.5))
    }

    @Test func anUploadLimitAppliesToStreamsAndLetsResponsesPass() throws {
        var limited = server.configuration
        limited.key = try PrivateKey([UInt8](repeating: 9, count: 32))
        limited.advertisedIP = .v4(0x0a00_0009)
        limited.uploadLimits = [try #require(UploadLimit(bytesPerSecond: 50_000))]
        let node = try simulation.add(limited, hosts: [CapabilityConfiguration(MessageProtocol.tested)])
        let peer = try simulation.connect(server, to: node)
        let write = try startWriting(noise(500_000), to: peer.openStream(Line(text: ""), acceptedBy: node).remote)
        simulation.run(for: .seconds(7))
        #expect(try peer.request(Add(left: 1, right: 1), timeout: .milliseconds(300)) == 2)
        #expect(write.result == nil)
        try write.wait(.seconds(6))
    }

    @Test func aQueueInTheOppositeDirectionLeavesThePacersWindow() {
        func window(isForward: Bool) -> Int {
            var (pacer, now) = (StreamPacer(), Instant(nanoseconds: 0))
            for round in 0..<6 {
                let queue = Duration.milliseconds(round == 0 ? 0 : 800)
                var count = 0
                while pacer.hasCapacity {
                    pacer.sent(1_024, now: now)
                    count += 1
                }
                let arrival = now + .milliseconds(20) + (isForward ? queue : .zero)
                now = now + .milliseconds(40) + queue
                for _ in 0..<count { _ = pacer.acknowledge(arrival: UInt64(arrival.nanoseconds / 1_000), now: now) }
                if round == 5 { return count }
            }
            return 0
        }
        #expect(window(isForward: true) == 4 && window(isForward: false) >= 8)
    }

    @Test func limitsAreReportedAndUnacceptedStreamsAreForgotten() throws {
        #expect(throws: MessageError.self) { try peer.openStream(Chunk(number: 0), acceptedBy: server) }
        #expect(throws: MessageError.timedOut(.seconds(10))) {
            try peer.openStream(Line(text: ""), acceptedBy: peer.node)
        }
        simulation.run(for: .seconds(1))
        let counts = simulation.nodes.map {
            $0.core.host(CapabilityHost<MessageProtocol>.self)?.capability.streams.states.count
        }
        #expect(counts == [1, 1])
        for _ in 1..<StreamTable.maxStreams { _ = try peer.openStream(Line(text: ""), acceptedBy: server) }
        #expect(throws: MessageError.busy) { try peer.openStream(Line(text: ""), acceptedBy: server) }
        local.abort()
        _ = try peer.openStream(Line(text: ""), acceptedBy: server)
    }

    @Test func aStreamOfAnUnservedTypeFailsByName() throws {
        struct Other: P2PMessage { var number: Int = 0 }
        let open = MessageCommand.Operation.openStream(
            try PreparedMessage(Other()), to: peer.info, timeout: .seconds(5))
        #expect(throws: MessageError.unsupported(MessageName.of(Other.self).text)) {
            try simulation.perform(open, at: peer.node, within: .seconds(2))
        }
        try simulation.perform(.serveStreams(.of(Other.self)), at: server, within: .seconds(1))
        #expect(throws: MessageError.timedOut(.seconds(5))) {
            try simulation.perform(open, at: peer.node, within: .seconds(5))
        }
    }

    @Test func byDefaultAStreamMayPause() throws {
        let write = try startWriting(noise(5_000_000), to: local)
        let read = try SimulatedOperation(.stream(local.handle, .read), at: local.node, in: simulation)
        simulation.run(for: .seconds(2_000))
        #expect(write.result == nil)
        #expect(read.result == nil)
    }

    @Test func withAnIdleTimeoutACallWaitsOnlyWhileDataMoves() throws {
        var limited = MessageProtocol.tested
        limited.streamIdleTimeout = .seconds(600)
        let peer = try simulation.connect(try simulation.add(limited), to: server)
        let (local, remote) = try peer.openStream(Line(text: ""), acceptedBy: server)
        let write = try startWriting(noise(5_000_000), to: local)
        let read = try SimulatedOperation(.stream(local.handle, .read), at: local.node, in: simulation)
        simulation.run(for: .seconds(500))
        for _ in 1...3 { _ = try remote.read() }
        simulation.run(for: .seconds(500))
        #expect(write.result == nil && read.result == nil)
        #expect(throws: MessageError.timedOut(.seconds(600))) { try write.wait(.seconds(200)) }
        #expect(throws: MessageError.self) { try read.wait(.zero) }
        let idle = try peer.openStream(Line(text: ""), acceptedBy: server)
        let idleRead = try SimulatedOperation(.stream(idle.local.handle, .read), at: local.node, in: simulation)
        #expect(throws: MessageError.timedOut(.seconds(600))) { try idleRead.wait(.seconds(601)) }
        try idle.remote.write([1])
        #expect(try idle.local.read() == [1])
    }

    @Test(arguments: [StreamOperation.finish, .write([2])])
    func aPeerThatAcknowledgesNothingFailsTheWriter(operation: StreamOperation) throws {
        let open = StreamFrame.open(try PreparedMessage(Line(text: "")).envelope)
        let node = try simulation.add(MessageProtocol.tested)
        let accept = try SimulatedOperation(.acceptStream(.of(Line.self)), at: node, in: simulation)
        let silent = try simulation.add(SimulatedMessagingTests.Flood(frames: [.stream(id: 2, open)]))
        _ = try simulation.connect(node, to: silent)
        let handle = try #require(try accept.wait(.seconds(1)).stream)
        try simulation.perform(.stream(handle, .write([1])), at: node, within: .seconds(1))
        let blocked = try SimulatedOperation(.stream(handle, operation), at: node, in: simulation)
        #expect(throws: MessageError.timedOut(.seconds(45))) { try blocked.wait(.seconds(50)) }
    }

    @Test func aPeerThatBreaksTheRulesIsPenalized() throws {
        typealias Flood = SimulatedMessagingTests.Flood
        func send(_ frames: [MessageFrame.Body]) throws -> (offences: Int, last: MessageFrame.Body?) {
            let node = try simulation.add(MessageProtocol.tested)
            let flood = try simulation.add(Flood(frames: frames))
            _ = try? simulation.connect(node, to: flood)
            simulation.run(for: .seconds(1))
            let offences = node.events.count { if case .offence = $0 { true } else { false } }
            return (offences, flood.events.compactMap { $0.event(of: Flood.self) }.last)
        }
        let open = StreamFrame.open(try PreparedMessage(Line(text: "")).envelope)
        let excess = try send((1...33).map { .stream(id: 2 * $0, open) })
        #expect(excess.offences == 0 && excess.last == .stream(id: 67, .reset(isBusy: true, reason: [])))
        for frame in [open, .data([1]), .window(1), .reset(isBusy: false, reason: noise(1025))] {
            #expect(try send([.stream(id: 2, open), .stream(id: 2, frame)]).offences == 1)
        }
        #expect(try send([.stream(id: 2, .data(noise(65_537)[...]))]).offences == 1)
        #expect(try send([.ack()]).offences == 1)
    }
}
