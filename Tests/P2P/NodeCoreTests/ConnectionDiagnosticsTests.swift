import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Warnings about connections that can't be made")
struct ConnectionDiagnosticsTests {
    private static let start = Instant(unixSeconds: 1_760_000_000)
    private static let refused = Obstacle(.transient, "connection refused", remedy: "start it")

    private static func key(_ number: UInt64) -> PrivateKey {
        var random = NodeRandom(seed: number, stream: 5)
        return PrivateKey.generate(using: &random)
    }

    private static func url(_ number: UInt64, _ host: String = "10.0.0.1") throws -> NodeReference {
        try NodeReference("enode://\(key(number).publicKey.hex)@\(host):30303")
    }

    private let other: NodeID = key(1).publicKey.nodeID

    private func node(_ change: (inout NodeConfiguration) throws -> Void) throws -> NodeCore {
        var configuration = NodeConfiguration(
            key: Self.key(0), clientID: "test", udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        try change(&configuration)
        var core = try NodeCore(
            configuration: configuration, store: MemoryStore(), random: NodeRandom(seed: 1), now: Self.start)
        core.handle(.start, now: Self.start)
        return core
    }

    /// The warnings of a run in which `step` is called every five seconds, and the local causes at its end.
    private func run(
        _ core: NodeCore, seconds: Int64, bound: String = "::", hasRoute: Bool = true,
        step: (inout ConnectionDiagnostics, Instant) -> Void = { _, _ in }
    ) -> (seconds: [Int64], texts: [String], causes: [String]) {
        var diagnostics = ConnectionDiagnostics(bound: IPAddress(bound))
        var lines: [(second: Int64, text: String)] = []
        for second in stride(from: 0, through: seconds, by: 5) {
            let now = Self.start + .seconds(second)
            step(&diagnostics, now)
            lines += diagnostics.warnings(for: core, now: now) { _ in hasRoute }.map { (second, $0) }
        }
        return (lines.map(\.second), lines.map(\.text), diagnostics.localCauses)
    }

    @Test func aStaticNodeThatStaysDownIsReportedWithBackOff() throws {
        let core = try node { $0.staticPeers = [try Self.url(1)] }
        let log = run(core, seconds: 1000) { $0.dialFailed(to: other, Self.refused, in: core, now: $1) }
        #expect(log.seconds == [10, 310, 910])
        #expect(
            log.texts.first
                == "can't connect to static node \(other.short) at 10.0.0.1:30303: connection refused; start it")
    }

    @Test func aBriefFailureIsNotReported() throws {
        let core = try node { $0.staticPeers = [try Self.url(1)] }
        let log = run(core, seconds: 60) { diagnostics, now in
            if now == Self.start { return diagnostics.dialFailed(to: other, Self.refused, in: core, now: now) }
            diagnostics.record(.connected(other, isInbound: false), in: core, now: now)
        }
        #expect(log.texts.isEmpty)
    }

    @Test func aRefusedSessionIsNotHiddenByTheEndOfItsConnection() throws {
        let core = try node { $0.trustedPeers = [Self.key(1).publicKey] }
        let log = run(core, seconds: 60) {
            let isFirst = $1 == Self.start
            if isFirst { $0.record(.sessionRefused(other, label: "wrongGenesis", reason: ""), in: core, now: $1) }
            let end: PeerEvent = .handshakeEnded(
                Endpoint(ip: .loopback, port: 1), other, isInbound: true,
                isFirst ? .local(.subprotocolError) : .remote(.uselessPeer))
            $0.record(end, in: core, now: $1)
        }
        #expect(log.seconds == [0] && log.texts[0].contains("different genesis block; start both nodes with"))
    }

    @Test(
        arguments: [
            (.alreadyConnected, "this node's key"), (.uselessPeer, "banned"), (.tooManyPeers, "free slot"),
            (.requested, nil),
        ] as [(DisconnectReason, String?)])
    func aRefusalMayArriveInAnOpenSession(reason: DisconnectReason, remedy: String?) throws {
        let core = try node { $0.staticPeers = [try Self.url(1)] }
        var diagnostics = ConnectionDiagnostics(bound: nil)
        diagnostics.record(.connected(other, isInbound: false), in: core, now: Self.start)
        diagnostics.record(.disconnected(other, .remote(reason)), in: core, now: Self.start)
        let obstacle = diagnostics.obstacle(for: other, since: Self.start)
        #expect(remedy.map { obstacle?.remedy.contains($0) == true } ?? (obstacle == nil))
    }

    @Test func ofDialsToDiscoveredNodesOnlyTheProxyIsReported() throws {
        let core = try node { _ in }
        let obstacles: [Obstacle] = [
            Self.refused, Obstacle(.local, "no route", remedy: "add one"),
            Obstacle(.proxy, "it is down", remedy: "fix it"),
        ]
        let log = run(core, seconds: 60) {
            for obstacle in obstacles { $0.dialFailed(to: other, obstacle, in: core, now: $1) }
        }
        #expect(log.texts == ["it is down; fix it"] && log.causes == ["no route; add one", "it is down; fix it"])
    }

    @Test func aStaticNodeWithoutASlot() throws {
        let log = run(try node { ($0.maxPeers, $0.staticPeers) = (0, [try Self.url(1)]) }, seconds: 60)
        #expect(log.seconds == [0] && log.texts[0].contains("--maxpeers 0; raise"))
        #expect(log.causes.count == 1 && log.causes[0].contains("--maxpeers 0"))
    }

    @Test(arguments: [
        ("0.0.0.0", "[2a00::1]", true, "listens on 0.0.0.0 only"), ("127.0.0.1", "34.1.1.1", true, "loopback"),
        ("::", "[2a00::1]", false, "no IPv6 route"),
    ])
    func bootnodesThatCannotBeReached(bound: String, host: String, hasRoute: Bool, expected: String) throws {
        let core = try node { ($0.discoveryEnabled, $0.bootnodes) = (true, [try Self.url(1, host)]) }
        let log = run(core, seconds: 60, bound: bound, hasRoute: hasRoute)
        #expect(log.seconds == [10] && log.texts[0].contains(expected) && log.causes == log.texts)
        #expect(run(core, seconds: 60).texts.isEmpty)
    }

    @Test func settingsThatExplainWhyThereAreNoPeers() throws {
        #expect(run(try node { $0.bootnodes = [try Self.url(1)] }, seconds: 0).causes.joined().contains("--nodiscover"))
        #expect(run(try node { $0.staticPeers = [try Self.url(0)] }, seconds: 0).causes.joined().contains("own id"))
        var core = try node { $0.staticPeers = [try Self.url(1, "a.example")] }
        for case .resolve(let lookup) in core.takeEffects() { core.handle(.resolved(lookup, []), now: Self.start) }
        #expect(run(core, seconds: 0).causes.joined().contains("'a.example' doesn't resolve"))
    }

    @Test(arguments: [([0], true), ([0, 1], false), ([0, 0, 1], true), ([1], false)] as [([UInt64], Bool)])
    func theOwnIDAmongStaticNodes(keys: [UInt64], warns: Bool) throws {
        let core = try node { $0.staticPeers = try keys.map { try Self.url($0) } }
        #expect((ConnectionDiagnostics.ownIDWarning(in: core) != nil) == warns)
    }
}
