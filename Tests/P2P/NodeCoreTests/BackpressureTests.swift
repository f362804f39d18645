import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingNodeCore

/// Sends the messages of a command to its first peer, as fast as that takes them, and echoes what it can.
private struct Uploader: Capability {
    typealias Message = RawMessage

    static let name = CapabilityName("upload", version: 1)

    var rest: ArraySlice<RawMessage> = []

    mutating func received(_ message: RawMessage, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        if node.canSend(to: peer) { node.send(message, to: peer) }
    }

    mutating func commandReceived(_ messages: [RawMessage], _ node: inout CapabilityContext<Self>) {
        rest = messages[...]
        peerWritable(node.peers[0], &node)
    }

    mutating func peerWritable(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        while !rest.isEmpty, node.canSend(to: peer) { node.send(rest.removeFirst(), to: peer) }
    }
}

@Suite("Capabilities that send more than a connection takes") struct BackpressureTests {
    private let id = ConnectionID(accepted: 1)
    private var now = Instant(unixSeconds: 1_760_000_000)

    private func node(_ capability: some Capability, limit: UploadLimit? = nil) throws -> NodeCore {
        var random = NodeRandom(seed: 1)
        var configuration = NodeConfiguration(key: .generate(using: &random), clientID: "test", udpPort: 1, tcpPort: 1)
        configuration.discoveryEnabled = false
        configuration.uploadLimits = limit.map { [$0] } ?? []
        var core = try NodeCore(configuration: configuration, store: MemoryStore(), random: random, now: now)
        core.register(capability)
        core.handle(.start, now: now)
        let hello = PeerHello(clientID: "other", p2pVersion: 5, listenPort: 0, capabilities: [], shared: [0])
        core.handle(.accepted(id, from: Endpoint(ip: .loopback, port: 5)), now: now)
        core.handle(
            .connection(id, [.identified(PrivateKey.generate(using: &random).publicKey), .ready(hello)]), now: now)
        _ = core.takeEffects()
        return core
    }

    private func message(bytes: Int) throws -> RawMessage {
        var random = NodeRandom(seed: 1)
        var writer = RLPWriter()
        writer.write(random.bytes(bytes))
        return try RawMessage(id: 0, payload: writer.bytes[...])
    }

    private func sent(_ effects: [KernelEffect]) -> [OutboundMessage] {
        effects.flatMap { effect -> [OutboundMessage] in
            if case .send(_, let messages) = effect { messages } else { [] }
        }
    }

    @Test(arguments: [nil, UploadLimit(bytesPerSecond: 20_000)])
    mutating func everythingIsSentAndLittleWaits(limit: UploadLimit?) throws {
        var core = try node(Uploader(), limit: limit)
        core.handle(.command(Uploader.name, Array(repeating: try message(bytes: 100_000), count: 300)), now: now)
        var count = 0
        for _ in 0..<2_000 where count < 300 {
            let messages = sent(core.takeEffects())
            count += messages.count
            #expect(messages.count <= 11 && core.uploadStatus.waitingMessages <= 1)
            now = now + .seconds(1)
            core.handle(.written(id, bytes: messages.reduce(0) { $0 + $1.frameBytes }), now: now)
        }
        #expect(count == 300)
    }

    @Test(arguments: [true, false]) func aProgramWaitsUntilThePeerHasReadOrLeft(leaves: Bool) throws {
        let descriptor = CapabilityDescriptor(name: Uploader.name, messageCount: 1, limits: .standard)
        var core = try node(Relay<RawMessage>(descriptor, attachment: 0))
        func replies() -> Int { core.takeEffects().count { if case .reply = $0 { true } else { false } } }
        let command = RelayCommand.sendAndWait(try message(bytes: 600_000), to: id, ReplyTo { _ in })
        for _ in 0..<3 { core.handle(.command(Uploader.name, command), now: now) }
        #expect(replies() == 2)
        core.handle(.written(id, bytes: 1_200_000), now: now)
        #expect(replies() == 0)
        core.handle(leaves ? .connection(id, [.closed(.network)]) : .written(id, bytes: 600_000), now: now)
        #expect(replies() == 1)
    }

    @Test func theMessagesOfOneBatchCountTogether() throws {
        var core = try node(Uploader())
        let event = ConnectionEvent.message(capability: 0, id: 0, payload: try message(bytes: 400_000).payload)
        core.handle(.connection(id, Array(repeating: event, count: 30)), now: now)
        #expect(sent(core.takeEffects()).count == 3)
    }

    @Test func anOversizedMessageIsKeptBackAndNamed() throws {
        var core = try node(Uploader())
        core.handle(.command(Uploader.name, [try message(bytes: 10 << 20), try message(bytes: 10)]), now: now)
        let effects = core.takeEffects()
        #expect(sent(effects).map(\.byteCount) == [11])
        let warnings = effects.compactMap { if case .event(.capability(_, let event)) = $0 { "\(event)" } else { nil } }
        #expect(warnings.count == 1 && warnings.allSatisfy { $0.contains("upload/1") })
    }
}
