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
private enum Other { struct Greet: P2PRequest { typealias Response = String } }
/// With its own name, it counts as a type of another module.
private struct Greet: P2PRequest {
    typealias Response = String
    static let messageName: String = "Greet"
}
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
        #expect(MessageName.of(Get.Request.self).qualified == "Get.Request")
        #expect(Get.Request.messageName == "Request")
        #expect(MessageName.of(Int.Nested.self).qualified == "Int.Nested")
        #expect(
            MessageName.of(Generic<[Get.Request], Add>.Inner.self).qualified == "Generic<Array<Get.Request>, Add>.Inner"
        )
        #expect(MessageName.of(Renamed.Line.self).qualified == "Line")
        #expect(MessageName.of(Renamed.Request.self).legacy == "Get.Request")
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

    @Test func aTypeThatIsNestedDifferentlyReachesItsHandlerAndReader() throws {
        var messages = MessageProtocol("tested")
        messages.handle(Server.Greet.self) { _, _ in "hello" }
        let server = try simulation.add(messages)
        let peer = try simulation.connect(simulation.add(store()), to: server)
        // The first message arrives before the type has a reader.
        for _ in 0..<2 {
            try peer.send(Greet())
            #expect(try peer.request(Greet()) == "hello")
            _ = try simulation.receive(Server.Greet.self, at: server)
        }

        var flat = MessageProtocol("tested")
        flat.handle(Greet.self) { _, _ in "hello" }
        let usesBoth = try simulation.connect(simulation.add(store()), to: simulation.add(flat))
        #expect(try usesBoth.request(Server.Greet()) == "hello")
        #expect(throws: MessageError.unsupported("Other.Greet")) { try usesBoth.request(Other.Greet()) }
        messages.handle(Other.Greet.self) { _, _ in "other" }
        let handlesBoth = try simulation.connect(server, to: simulation.add(messages))
        #expect(throws: MessageError.unsupported("Greet")) { try handlesBoth.request(Greet()) }
    }

    @Test(arguments: [
        ("Greet", true), ("API.Server.Greet", true), ("Client.Greet", false),
        ("API.Delete.Request", true), ("Request", true), ("Get.Request", false),
    ])
    func anAliasMatchesByNestingAndModule(name: String, fromOtherModule: Bool) throws {
        let local: MessageName = name.hasSuffix("Greet") ? .of(Server.Greet.self) : .of(Delete.Request.self)
        #expect(MessageAlias(name: local.legacy, module: [0x61]).matches(local, qualified: name) == fromOtherModule)
        #expect(local.alias?.matches(local, qualified: name) == false)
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

    private typealias OldPeer = SimulatedMessagingTests.Flood

    @Test func aVersion1PeerGetsOnlyVersion1Frames() throws {
        let old = try simulation.add(OldPeer(frames: []))
        let peer = try simulation.connect(simulation.add(MessageProtocol.tested), to: old)
        try peer.send(Get.Request())
        #expect(throws: MessageError.self) { try peer.send(Delete.Request()) }
        #expect(throws: MessageError.timedOut(.seconds(10))) { try peer.request(Get.Request()) }
        #expect(throws: MessageError.streamsUnsupported) { try peer.openStream(Line(text: ""), acceptedBy: peer.node) }
        simulation.run(for: .seconds(1))
        let frames = old.events.compactMap { $0.event(of: OldPeer.self) }.map { body in
            var writer = RLPWriter()
            MessageFrame(body).encode(into: &writer)
            return writer.bytes
        }
        let envelope: [UInt8] = [0x87] + Array("Request".utf8) + [0x81, 0xc0]
        let expected: [[UInt8]] = [[0xc4, 0x83, 0x10, 0, 0, 2], [0xca] + envelope, [0xcb, 4] + envelope]
        #expect(frames == expected)
    }

    @Test(arguments: [false, true])
    func aVersion1RequestRunsAHandlerOnlyIfItsNameIsUnambiguous(isAmbiguous: Bool) throws {
        let envelope = try PreparedMessage(Delete.Request()).envelope(isLegacy: true)
        let old = try simulation.add(OldPeer(frames: [.request(id: 1, envelope), .message(envelope)]))
        let node = try simulation.add(store(handlesGet: isAmbiguous))
        try simulation.connect(node, to: old)
        simulation.run(for: .seconds(1))
        let results = old.events.compactMap { event -> HandlerResult? in
            if case .response(_, let result) = event.event(of: OldPeer.self) { result } else { nil }
        }
        #expect(results.map(\.status) == [isAmbiguous ? .rejected : .success])
        #expect(results.first?.value.shape == [])
        _ = try simulation.receive(Delete.Request.self, at: node)
    }
}
