import Testing

@testable import StarlingMessaging
@testable import StarlingTesting

@Suite("MessageProtocol in the simulator")
struct SimulatedMessagingTests {
    let simulation = Simulation(seed: 1, crypto: .plain)

    private func pair() throws -> (client: SimulatedNode, server: SimulatedNode, SimulatedPeer) {
        let (client, server) = (try simulation.add(MessageProtocol.tested), try simulation.add(MessageProtocol.tested))
        return (client, server, try simulation.connect(client, to: server))
    }

    private func state(of node: SimulatedNode) throws -> MessageProtocol {
        try #require(node.core.host(CapabilityHost<MessageProtocol>.self)).capability
    }

    @Test func eachFailureOfARequestHasItsError() throws {
        let (_, server, peer) = try pair()
        #expect(try peer.request(Add(left: 2, right: -5)) == -3)
        #expect(throws: MessageError.unsupported("Unhandled")) { try peer.request(Unhandled()) }
        let rejection = #expect(throws: MessageError.rejected("negative\u{1b}")) { try peer.request(Fetch(count: -1)) }
        #expect(rejection?.description.contains("\u{1b}") == false)
        #expect(throws: MessageError.rejected("its handler failed")) { try peer.request(Fetch(count: -2)) }
        #expect(throws: MessageError.rejected("its response has 1000004 bytes, above the limit")) {
            try peer.request(Fetch(count: 1_000_000))
        }
        #expect(try peer.request(Fetch(count: 999_996)).count == 999_996)
        #expect(throws: MessageError.self) {
            try peer.send(Chunk(number: 0, bytes: Array(repeating: 0, count: 1 << 20)))
        }
        simulation.crash(server)
        #expect(throws: MessageError.disconnected) { try peer.request(Add(left: 1, right: 1)) }
    }

    @Test func aPeerIsListedOnceItsEventIsEmitted() throws {
        let (client, server) = (try simulation.add(MessageProtocol.tested), try simulation.add(MessageProtocol.tested))
        simulation.handle(.addPeer(.contact(server.core.snapshot(now: simulation.now).contact)), at: client)
        #expect(simulation.run(until: { _ in client.core.status.peerCount == 1 }, limit: .seconds(5)))
        #expect(try simulation.perform(.listPeers, at: client, within: .zero).peers.count == 1)
    }

    @Test func abandonedRequestsKeepTheirSlotsAtFirst() throws {
        let (client, server, peer) = try pair()
        simulation.setSide(1, of: server)
        simulation.block(from: 0, to: 1)
        for _ in 0...PeerSession.maxRequests {
            #expect(throws: MessageError.timedOut(.milliseconds(50))) {
                try peer.request(Add(left: 1, right: 1), timeout: .milliseconds(50))
            }
        }
        #expect(try state(of: client).sessions.values.map(\.sentRequests.count) == [PeerSession.maxRequests])
        simulation.heal()
        simulation.run(for: .seconds(10))
        #expect(try peer.request(Add(left: 3, right: 4)) == 7)
    }

    /// A peer that ignores Cancel frames, and answers only the requests that are named `Add`.
    private struct Forgetful: Capability {
        typealias Message = MessageFrame
        typealias Event = Never
        static let name = CapabilityName("tested", version: 1)

        func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            node.send(MessageFrame(.credit(0, version: MessageFrame.version)), to: peer)
        }

        func received(_ message: MessageFrame, from peer: Peer, _ node: inout CapabilityContext<Self>) {
            guard case .request(let id, let envelope) = message.body, envelope.name == "Add" else { return }
            node.send(MessageFrame(.response(id: id, .response(7))), to: peer)
        }
    }

    @Test(arguments: [false, true])
    func ignoredCancellationsFreeTheirSlotsOnceNothingIsBeingTransferred(isTransferring: Bool) throws {
        let client = try simulation.add(MessageProtocol.tested)
        let peer = try simulation.connect(client, to: try simulation.add(Forgetful()))
        for _ in 0..<PeerSession.maxRequests {
            #expect(throws: MessageError.timedOut(.milliseconds(10))) {
                try peer.request(Unhandled(), timeout: .milliseconds(10))
            }
        }
        if isTransferring {
            let part = Arrival(bytes: 10_000, duration: .seconds(1), isPartial: true)
            simulation.handle(.arrived(peer.info.connection, part), at: client)
            #expect(throws: MessageError.timedOut(.milliseconds(1_800))) {
                try peer.request(Add(left: 3, right: 4), timeout: .milliseconds(1_800))
            }
        }
        #expect(try peer.request(Add(left: 3, right: 4)) == 7)
    }

    @Test func sendWaitsForTheReaderAndLosesNothing() throws {
        let (_, server, peer) = try pair()
        for number in 0..<11 { try peer.send(Chunk(number: number)) }
        #expect(throws: MessageError.backpressure(.seconds(60))) {
            try peer.send(Chunk(number: -1), timeout: .seconds(60))
        }
        #expect(try peer.request(Add(left: 1, right: 1)) == 2, "requests aren't blocked by unread messages")
        for number in 0..<40 {
            #expect(try simulation.receive(Chunk.self, at: server).number == number)
            try peer.send(Chunk(number: number + 11))
        }
    }

    @Test func creditBelowABatchIsReturnedWhenTheSenderRunsOut() throws {
        let (_, server, peer) = try pair()
        try peer.send(Line(text: String(repeating: "a", count: 250_000)))
        _ = try simulation.receive(Line.self, at: server)
        for number in 0..<9 { try peer.send(Chunk(number: number)) }
        try peer.send(Line(text: "fits"))
        #expect(try simulation.receive(Line.self, at: server).text == "fits")
    }

    @Test func anUploadLimitDelaysMessagesButLosesNone() throws {
        let server = try simulation.add(MessageProtocol.tested)
        var limited = server.configuration
        (limited.key, limited.advertisedIP) = (try PrivateKey([UInt8](repeating: 9, count: 32)), .v4(0x0a00_0009))
        limited.uploadLimits = [try #require(UploadLimit(bytesPerSecond: 100_000))]
        let client = try simulation.add(limited, hosts: [CapabilityConfiguration(MessageProtocol.tested)])
        let peer = try simulation.connect(client, to: server)
        var random = NodeRandom(seed: 1)
        let start = simulation.now
        for number in 0..<10 { try peer.send(Chunk(number: number, bytes: random.bytes(100_000))) }
        for number in 0..<10 { #expect(try simulation.receive(Chunk.self, at: server).number == number) }
        #expect(simulation.now - start > .seconds(5))
    }

    @Test func messagesOfDepartedPeersAreKeptUpToALimit() throws {
        let server = try simulation.add(MessageProtocol.tested)
        for number in 0..<18 {
            let client = try simulation.add(MessageProtocol.tested)
            try simulation.connect(client, to: server).send(
                Chunk(number: number, bytes: Array(repeating: 0, count: 999_000)))
            simulation.run(for: .seconds(5))
            simulation.crash(client)
            simulation.run(for: .seconds(1))
        }
        #expect(try state(of: server).namedMetrics.map(\.value) == [5])
        for number in 5..<18 { #expect(try simulation.receive(Chunk.self, at: server).number == number) }
        #expect(throws: MessageError.timedOut(.seconds(1))) {
            try simulation.receive(Chunk.self, at: server, timeout: .seconds(1))
        }
        #expect(try state(of: server).inbox.orphanedBytes == 0)
    }

    /// Sends frames without regard to flow control.
    struct Flood: Capability {
        typealias Event = MessageFrame.Body
        static let name = CapabilityName("tested", version: 1)
        let frames: [MessageFrame.Body]
        var version: UInt64? = MessageFrame.version

        mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            for body in [.credit(.max, version: version), .credit(.max)] + frames {
                node.send(MessageFrame(body), to: peer)
            }
        }

        mutating func received(_ message: MessageFrame, from peer: Peer, _ node: inout CapabilityContext<Self>) {
            node.emit(message.body)
        }
    }

    @Test(arguments: [11, 12])
    func onlyAPeerThatExceedsItsCreditIsPenalized(count: Int) throws {
        let node = try simulation.add(MessageProtocol.tested)
        let flood = try simulation.add(
            Flood(
                frames: Array(
                    repeating: .message(PreparedMessage(Chunk(number: 0)).envelope), count: count)))
        _ = try? simulation.connect(node, to: flood)
        simulation.run(for: .seconds(3))
        #expect(
            node.events.contains { if case .offence(_, .protocolBreach) = $0 { true } else { false } } == (count == 12))
    }

    @Test func excessRequestsAreAnsweredWithBusy() throws {
        let node = try simulation.add(MessageProtocol.tested)
        let envelope = try PreparedMessage(Add(left: 1, right: 1)).envelope
        let flood = try simulation.add(Flood(frames: (0..<200).map { .request(id: $0, envelope) }))
        try simulation.connect(node, to: flood)
        simulation.run(for: .seconds(3))
        let statuses = flood.events.compactMap { event -> HandlerResult.Status? in
            if case .response(_, let result) = event.event(of: Flood.self) { result.status } else { nil }
        }
        #expect(statuses.count == 200 && Set(statuses) == [.success, .busy])
    }

    @Test func theSameSeedGivesTheSameTrace() throws {
        let traces = try [Self(), Self()].map { test in
            let (_, server, peer) = try test.pair()
            try peer.send(Line(text: "\(peer.request(Add(left: 1, right: 2)))"))
            #expect(try test.simulation.receive(Line.self, at: server) == Line(text: "3"))
            return test.simulation.trace.hash
        }
        #expect(traces[0] == traces[1])
    }

    @Test func aRequestThatDoesNotDecodeIsRejectedWithItsProperty() throws {
        struct Partial: P2PRequest {
            typealias Response = Int
            static let messageName = "Add"
            let left: Int
        }
        let (_, _, peer) = try pair()
        #expect(throws: MessageError.rejected("it is not a valid Add; check the type and value of right")) {
            try peer.request(Partial(left: 1))
        }
    }
}
