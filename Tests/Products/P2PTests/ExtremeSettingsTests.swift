import StarlingP2P
import Testing

@Suite("Extreme settings and timeouts", .serialized, .timeLimit(.minutes(2)))
struct ExtremeSettingsTests {
    /// More seconds than `Duration.components` can represent.
    static let huge: Duration = .seconds(Int64.max) * 16

    @Test(arguments: [Int.min, 0, .max])
    func aNodeWorksWithAnyThreadCountAndTimeout(count: Int) async throws {
        var settings = P2PSettings(host: "127.0.0.1")
        settings.customize = { configuration in
            configuration.threads = count
            configuration.jobThreads = count
            configuration.stopTimeout = Self.huge * count.signum()
            configuration.node.timeoutScale = 30
            configuration.node.minNodeIDWork = count
            for timeout in [\ConnectionLimits.handshake, \.hello, \.idle, \.pingInterval, \.answer, \.write, \.flush] {
                configuration.connectionLimits[keyPath: timeout] = Self.huge
            }
            configuration.connectionLimits.maxBufferedBytes = .max
            configuration.connectionLimits.maxOutputBytes = .max
        }
        var messages = MessageProtocol.tested
        messages.maxConcurrentHandlers = .max
        messages.maxConcurrentHandlersPerPeer = .max
        try await P2PNode.run(messages, settings: P2PNodeTests.local) { server in
            try await P2PNode.run("tested", settings: settings) { client in
                let negative = Duration.zero - Self.huge
                await #expect(throws: MessageError.self) { try await client.connect(server.id, timeout: negative) }
                let peer = try await client.connect(server.enode, timeout: Self.huge)
                let topic = try await client.subscribe(to: "topic", of: Line.self)
                for timeout in [negative, Self.huge] {
                    try await client.connect(server.enode, timeout: timeout)
                    try await peer.send(Line(text: ""), timeout: timeout)
                    try await topic.flush(timeout: Self.huge)
                }
                await #expect(throws: MessageError.timedOut(.zero)) {
                    try await peer.openStream(Line(text: ""), timeout: negative)
                }
                let sum = try await peer.request(Add(left: 1, right: 1), timeout: Self.huge)
                #expect(sum == 2)
            }
        }
    }

    @Test func unusableValuesAreRefusedByName() async {
        func problem(
            _ messages: MessageProtocol = "tested",
            _ change: @escaping @Sendable (inout NodeServiceConfiguration) -> Void
        ) async -> String {
            let settings = P2PSettings(host: "127.0.0.1", customize: change)
            let error = await #expect(throws: StartError.self) { try await P2PNode.start(messages, settings: settings) }
            return error?.description ?? ""
        }
        var messages = MessageProtocol.tested
        messages.maxConcurrentHandlers = 0
        #expect(await problem(messages) { _ in }.contains("maxConcurrentHandlers"))
        #expect(await problem { $0.connectionLimits.pingInterval = .seconds(-1) }.contains("pingInterval"))
        #expect(await problem { $0.node.timeoutScale = .max }.contains("timeoutScale"))
        #expect(await problem { $0.node.reputation[Offence.protocolBreach].points = .max }.contains("reputation"))
    }
}
