import Foundation
import Starling
import Testing

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// A program that was written for the second release: with one import a chain, a capability, a method and metrics.
///
/// Whatever it uses has to stay. Add to it what a later release offers first.
@Suite("Programs for the second release", .timeLimit(.minutes(1)))
struct SecondReleaseTests {
    struct Greeting: Capability {
        typealias Event = String

        enum Command: Sendable { case count(ReplyTo<Int>) }

        struct Message: CapabilityMessage {
            static let reservedIDs: UInt8 = 1
            let id: UInt8 = 0
            let text: String

            init(_ text: String) { self.text = text }

            init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
                text = try WireError.decodeList(payload) { (list) throws(RLPError) in
                    String(decoding: try list.readBytes(limit: 100), as: UTF8.self)
                }
            }

            func encode(into writer: inout RLPWriter) { writer.list { $0.write(text.utf8) } }
        }

        static let name = CapabilityName("greeting", version: 1)
        static let topic = Topic("greeting/all")
        var count = 0

        var namedMetrics: [NamedMetric] { [.gauge("greeting_count", "Greetings so far.", Double(count))] }

        mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: Self.topic) }

        mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            node.send(Message("hello"), to: peer)
            node.deadline = node.now + .seconds(1)
        }

        mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
            count += 1
            node.credit(.usefulResponse, to: peer)
            node.emit("\(peer.clientID) says \(message.text)")
        }

        mutating func topicMessage(
            _ message: TopicMessage, _ node: inout CapabilityContext<Self>
        ) -> TopicVerdict { message.bytes.isEmpty ? .reject : .accept }

        mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
            switch command {
            case .count(let receiver): node.reply(count, to: receiver)
            }
        }
    }

    /// A signer of a chain with one block a second.
    private static func configuration() throws -> ChainNodeConfiguration {
        let key = DevAccounts.signerKey(0)
        let genesis = Genesis.devnet(signers: [key.publicKey.address], period: 1)
        var configuration = ChainNodeConfiguration(
            key: key, clientID: "program/v1", genesis: genesis, networkID: genesis.config.chainID,
            consensus: try #require(Clique(genesis.config, key: key)), executor: TransferExecutor(),
            advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        configuration.node.discoveryEnabled = false
        configuration.node.maxPeers = 10
        configuration.chain.targetGasLimit = 20_000_000
        configuration.chain.pool = PoolLimits()
        return configuration
    }

    @Test("a node with a chain, a capability and JSON-RPC of its own")
    func node() async throws {
        let configured = try Self.configuration()
        var configuration = NodeServiceConfiguration(node: configured.node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [configured.chain])
        try await service.register(Greeting())
        let events = service.events()
        try await service.start()
        let count = RPCMethod("greeting_count", "The greetings so far.") { _ in
            .quantity(UInt64(try await service.ask(Greeting.self) { .count($0) }))
        }
        let access = try await RunningNode(service, databaseFolder: ReleasedNames.folder.path)
        var options = RPCOptions()
        options.servesMetrics = true
        let server = RPCServer(access: access, port: 0, options: options, methods: [count])
        let url = server.url(port: try await server.start())
        for await event in events {
            if case .newHead(let head, _)? = event.ofChain, head.number == 1 { break }
        }
        let snapshot = try await service.snapshot
        #expect(snapshot.peers.isEmpty && snapshot.chain?.status.head.number ?? 0 >= 1)
        #expect(snapshot.enode.publicKey == configured.node.key.publicKey && snapshot.sockets.listening != nil)

        #expect(
            try await Self.fetch(url, #"{"jsonrpc":"2.0","id":1,"method":"greeting_count","params":[]}"#).contains(
                #""0x0""#))
        let metrics = try await Self.fetch(url + "/metrics")
        let names = Set(
            metrics.split(separator: "\n").filter { $0.hasPrefix("# TYPE ") }.map { String($0.dropFirst(7)) })
        #expect(names.contains("greeting_count gauge"))
        #expect(try ReleasedNames.missing(in: names, "metrics").isEmpty, "metrics that dashboards use")
        await server.stop()
        await service.stop()
    }

    private static func fetch(_ url: String, _ body: String? = nil) async throws -> String {
        var request = URLRequest(url: try #require(URL(string: url)))
        if let body {
            request.httpMethod = "POST"
            request.httpBody = Data(body.utf8)
            request.setValue("application/json", forHTTPHeaderField: "Content-Type")
        }
        return String(decoding: try await URLSession.shared.data(for: request).0, as: UTF8.self)
    }
}
