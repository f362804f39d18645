import Testing

@testable import StarlingMessaging
@testable import StarlingTesting

private enum Get { struct Request: P2PRequest { typealias Response = String } }
private enum Delete { struct Request: P2PRequest { typealias Response = String } }
private enum Renamed {
    struct Request: P2PRequest {
        typealias Response = String
        static let messageName: String = "Get.Request"
    }
    struct Line: P2PMessage { static let messageName: String = "Line" }
}
private enum Server { struct Greet: P2PRequest { typealias Response = String } }
private struct Greet: P2PRequest { typealias Response = String }
private enum Generic<First, Second> { struct Inner: P2PMessage {} }
extension Int { fileprivate struct Nested: P2PMessage {} }

@Suite("Message names and versions")
struct MessageNameTests {
    let simulation: Simulation = .init(seed: 1, crypto: .plain)

    private func store(handlesGet: Bool = true) -> MessageProtocol {
        var store = MessageProtocol("tested")
        if handlesGet { store.handle(Get.Request.self) { _, _ in "read" } }
        store.handle(Delete.Request.self) { _, _ in "deleted" }
        return store
    }

    @Test func namesAreQualifiedWithoutTheirModules() {
        #expect(MessageName.of(Get.Request.self).text == "Get.Request")
        #expect(Get.Request.messageName == "Get.Request")
        #expect(MessageName.of(Int.Nested.self).text == "Int.Nested")
        #expect(
            MessageName.of(Generic<[Get.Request], Add>.Inner.self).text == "Generic<Array<Get.Request>, Add>.Inner"
        )
        #expect(MessageName.of(Renamed.Line.self).text == "Line")
        #expect(MessageName.of(Renamed.Request.self).text == "Get.Request")
    }

    @Test func eachTypeReachesOnlyItsOwnHandlerAndReader() throws {
        let client = try simulation.add(store())
        let server = try simulation.add(store())
        let peer = try simulation.connect(client, to: server)
        #expect(try [peer.request(Get.Request()), peer.request(Delete.Request())] == ["read", "deleted"])
        try peer.send(Get.Request())
        #expect(throws: MessageError.timedOut(.seconds(10))) { try simulation.receive(Delete.Request.self, at: server) }
        _ = try simulation.receive(Get.Request.self, at: server)

        let other = try simulation.connect(client, to: simulation.add(store(handlesGet: false)))
        #expect(throws: MessageError.unsupported("Get.Request")) { try other.request(Get.Request()) }
    }

    @Test func aTypeThatIsNestedDifferentlyIsAnotherMessage() throws {
        var messages = MessageProtocol("tested")
        messages.handle(Server.Greet.self) { _, _ in "hello" }
        let peer = try simulation.connect(simulation.add(store()), to: simulation.add(messages))
        #expect(throws: MessageError.unsupported("Greet")) { try peer.request(Greet()) }
    }

    @Test func twoTypesWithOneDefaultNameAreNotSentToOnePeer() throws {
        func first() -> any P2PMessage {
            struct Twin: P2PMessage {}
            return Twin()
        }
        func second() -> any P2PMessage {
            struct Twin: P2PMessage {}
            return Twin()
        }
        let peer = try simulation.connect(simulation.add(store()), to: simulation.add(store()))
        try peer.send(first())
        #expect(throws: MessageError.self) { try peer.send(second()) }
        try peer.send(Line(text: ""))
        try peer.send(Renamed.Line())
    }

    @Test func conflictingHandlersAreRefusedAtStart() async {
        var messages = store()
        messages.handle(Get.Request.self) { _, _ in "replaced" }
        #expect(messages.configurationProblem == nil)
        messages.handle(Renamed.Request.self) { _, _ in "" }
        let error = await #expect(throws: StartError.self) {
            try await P2PNode.start(messages, settings: P2PNodeTests.local)
        }
        #expect(error?.description.contains("Renamed.Request both have the message name Get.Request") == true)
        #expect(throws: NodeError.self) { try simulation.add(messages) }
    }

    @Test func aVersion1PeerIsDisconnectedWithoutAPenalty() throws {
        let envelope = Envelope(name: "Request", value: EncodedValue(values: [0xc0], shape: []))
        let frames: [MessageFrame.Body] = [.request(id: 1, envelope), .message(envelope)]
        let old = try simulation.add(SimulatedMessagingTests.Flood(frames: frames, version: nil))
        let node = try simulation.add(store())
        #expect(throws: (any Error).self) { try simulation.connect(node, to: old) }
        #expect(!node.events.contains { if case .offence = $0 { true } else { false } })
        let received = old.events.compactMap { $0.event(of: SimulatedMessagingTests.Flood.self) }
        #expect(received.allSatisfy { if case .credit = $0 { true } else { false } })
    }

    @Test func theFirstCreditAnnouncesVersion2() {
        var writer = RLPWriter()
        MessageFrame(.credit(UInt64(PeerSession.window), version: MessageFrame.version)).encode(into: &writer)
        #expect(writer.bytes == [0xc4, 0x83, 0x10, 0, 0, 2])
    }

    @Test func aReceivedAliasIsIgnored() throws {
        let envelope = try PreparedMessage(Get.Request()).envelope
        func frame(appending elements: [String]) throws -> MessageFrame.Body {
            var writer = RLPWriter()
            writer.list { list in
                envelope.write(to: &list)
                for element in elements { list.write(element.utf8) }
            }
            return try MessageFrame(id: 1, payload: writer.bytes[...]).body
        }
        #expect(try frame(appending: ["Request", "Client"]) == .message(envelope))
        for elements in [["Request"], ["Request", "Client", ""], [String(repeating: "a", count: 65), "Client"]] {
            #expect(throws: WireError.self) { try frame(appending: elements) }
        }
    }
}
