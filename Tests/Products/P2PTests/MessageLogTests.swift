import Logging
import StarlingP2P
import Synchronization
import Testing

@Suite("What a P2PNode logs about messages", .timeLimit(.minutes(2)))
struct MessageLogTests {
    final class Lines: Sendable { let all = Mutex<[String]>([]) }

    struct Recorder: LogHandler {
        let lines: Lines
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { lines.all.withLock { $0.append("\(event.message)") } }
    }

    struct Sent: P2PMessage {
        static let messageName = "Payment"
        var memo: String? = "rent"
    }

    struct Read: P2PMessage {
        static let messageName = "Payment"
        let note: String?
    }

    @Test func renamedKeysHandlerErrorsAndUnreadTypesAreLoggedOnce() async throws {
        let lines = Lines()
        let settings = P2PSettings(host: "127.0.0.1") {
            $0.logger = Logger(label: "server") { _ in Recorder(lines: lines) }
        }
        try await P2PNode.run(.tested, settings: settings) { server in
            try await P2PNode.run("tested", settings: P2PNodeTests.local) { client in
                let peer = try await client.connect(server.enode)
                for count in [-1, -2] {
                    try await peer.send(Sent())
                    _ = await server.messages(of: Read.self).next()
                    _ = try? await peer.request(Fetch(count: count))
                }
                for _ in 1...2 { try await peer.send(Line(text: "unread")) }
                while lines.all.withLock({ $0.count < 3 }) { try await Task.sleep(for: .milliseconds(50)) }
            }
        }
        let logged = lines.all.withLock { $0 }
        let expected = [
            "unknown key 'memo' and lacks 'note'", "Fetch failed: Private", "Line messages arrive but are never read",
        ]
        #expect(logged.elementsEqual(expected) { $0.contains($1) }, "\(logged)")
    }
}
