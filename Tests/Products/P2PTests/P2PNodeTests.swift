import Foundation
import Logging
import StarlingFaults
import StarlingP2P
import StarlingTestIO
import Synchronization
import Testing

@Suite("P2PNode on sockets", .serialized, .timeLimit(.minutes(2)))
struct P2PNodeTests {
    static let local = P2PSettings(host: "127.0.0.1")

    private func withPair(
        settings: P2PSettings = local, _ body: (_ client: P2PNode, _ server: P2PNode, RemotePeer) async throws -> Void
    ) async throws {
        try await P2PNode.run(.tested, settings: Self.local) { server in
            try await P2PNode.run("tested", settings: settings) { client in
                try await body(client, server, client.connect(server.enode))
            }
        }
    }

    @Test func aNodeWithADuplicateKeyIsToldSo() async throws {
        var settings = Self.local
        settings.key = try PrivateKey([UInt8](repeating: 1, count: 32))
        try await withPair(settings: settings) { _, server, _ in
            try await P2PNode.run("tested", settings: settings) { twin in
                let error = await #expect(throws: MessageError.self) {
                    try await twin.connect(server.enode, timeout: .seconds(2))
                }
                #expect(error?.description.contains("this node's key") == true)
            }
        }
    }

    private struct Starter: Capability {
        typealias Message = NoMessages
        typealias Event = String
        static let name = CapabilityName("starter", version: 1)

        func started(_ node: inout CapabilityContext<Self>) { node.emit("started") }
    }

    @Test func onEventGetsTheEventsOfTheStartup() async throws {
        let (events, sink) = AsyncStream.makeStream(of: String.self)
        var settings = Self.local
        settings.onEvent = { if let event = $0.event(of: Starter.self) { sink.yield(event) } }
        try await P2PNode.run("tested", settings: settings, capabilities: [Starter()]) { _ in
            #expect(await events.first { _ in true } == "started")
        }
    }

    @Test func aTimeoutWaitsForAServerThatStartsLater() async throws {
        let key = try PrivateKey([UInt8](repeating: 7, count: 32))
        var settings = Self.local
        settings.key = key
        let url = try await P2PNode.run(.tested, settings: settings) { try await $0.enode }
        settings.port = url.tcpPort
        try await P2PNode.run("tested", settings: Self.local) { [settings] client in
            await #expect(throws: MessageError.self) { try await client.connect(url) }
            async let peer = client.connect(url, timeout: .seconds(60))
            try await Task.sleep(for: .seconds(1))
            let server = Task {
                try await P2PNode.run(.tested, settings: settings) { _ in
                    try await Task.sleep(for: .seconds(60))
                }
            }
            let id = try? await peer.id
            server.cancel()
            _ = await server.result
            #expect(id == key.publicKey.nodeID)
        }
    }

    /// The first server's event loop is blocked, so its connection stays open and silent, as after a power failure.
    @Test func aNewAddressReplacesADeadConnectionButNotALiveOne() async throws {
        var settings = Self.local
        settings.key = try PrivateKey([UInt8](repeating: 8, count: 32))
        settings.customize = {
            $0.node.discoveryEnabled = false
            $0.threads = 1
        }
        let old = try await P2PNode.start(.tested, settings: settings)
        let new = try await P2PNode.start(.tested, settings: settings)
        let release = DispatchSemaphore(value: 0)
        try await P2PNode.run("tested", settings: Self.local) { client in
            defer { release.signal() }
            let first = try await client.connect(old.enode)
            for _ in 1...40 { #expect(try await client.connect(new.enode).info == first.info) }
            Task { try await old.service.read { _ in release.wait(timeout: .now() + 60) == .success } }
            try await Task.sleep(for: .seconds(1.5))
            let second = try await client.connect(new.enode)
            #expect(second.info != first.info)
            #expect(try await second.request(Add(left: 1, right: 2)) == 3)
        }
        await old.stop()
        await new.stop()
    }

    @Test func aKeyFileIsReadOrItsProblemIsNamed() throws {
        let temporary = TemporaryDirectory()
        let path = temporary.path("key")
        func problem() -> String? {
            #expect(throws: StartError.self) { try PrivateKey(contentsOfFile: path) }?.description
        }
        #expect(problem() == "the key file \(path) can't be read: no such file or directory")
        try "0x12".write(toFile: path, atomically: true, encoding: .utf8)
        #expect(problem()?.hasPrefix("\(path) is not a private key") == true)
        try (String(repeating: "01", count: 32) + "\r\n").write(toFile: path, atomically: true, encoding: .utf8)
        #expect(try PrivateKey(contentsOfFile: path).bytes == [UInt8](repeating: 1, count: 32))
    }

    @Test func manyConcurrentRequestsGetTheirOwnResponses() async throws {
        try await withPair { _, _, peer in
            try await withThrowingTaskGroup { group in
                for number in 0..<200 {
                    group.addTask {
                        let sum = try await peer.request(Add(left: number, right: 1), timeout: .seconds(60))
                        #expect(sum == number + 1)
                    }
                }
                try await group.waitForAll()
            }
        }
    }

    /// More than the connection's output limit, which a sender without backpressure would exceed.
    @Test func aSlowReaderGetsEveryMessageInOrder() async throws {
        try await withPair { _, server, peer in
            let sender = Task { for number in 0..<300 { try await peer.send(Chunk(number: number)) } }
            try await Task.sleep(for: .milliseconds(300))
            var numbers: [Int] = []
            for await chunk in server.messages(of: Chunk.self).prefix(300) { numbers.append(chunk.value.number) }
            try await sender.value
            #expect(numbers == Array(0..<300))
        }
    }

    @Test func aMessageSentJustBeforeStoppingArrives() async throws {
        try await withPair { client, server, peer in
            try await peer.send(Line(text: "bye"))
            await client.stop()
            #expect(await server.messages(of: Line.self).next()?.value.text == "bye")
            await #expect(throws: MessageError.stopped) { try await peer.send(Line(text: "late")) }
        }
    }

    /// Runs two nodes with a link on which the client's bytes have this fault from the call of `impair` on.
    private func withFaultyPair(
        _ fault: LinkFault, drainTimeout: Duration = .seconds(600), lines: MessageLogTests.Lines = .init(),
        _ body: (_ client: P2PNode, _ server: P2PNode, RemotePeer, _ impair: () -> Void) async throws -> Void
    ) async throws {
        let board = FaultBoard()
        var settings = P2PSettings(host: "127.0.0.1") {
            $0.faults = board
            $0.logger = Logger(label: "client") { _ in MessageLogTests.Recorder(lines: lines) }
        }
        settings.drainTimeout = drainTimeout
        try await withPair(settings: settings) { client, server, peer in
            var faults = ProcessFaults()
            let port = try await server.service.snapshot.sockets.listening?.port
            faults.links[Int(try #require(port))] = .init(outbound: fault, inbound: .sound)
            try await body(client, server, peer) { board.set(faults) }
        }
    }

    /// The message needs four seconds at 0.1 Mbit/s, which is twice as long as a closing connection gets.
    @Test(arguments: [false, true]) func aCancelledStopStillDeliversOverASlowLink(isPublished: Bool) async throws {
        var slow = LinkFault.sound
        slow.bandwidth = 12_500
        let text = Data((0..<37_500).map { _ in UInt8.random(in: 0...255) }).base64EncodedString()
        try await withFaultyPair(slow) { client, server, peer, impair in
            let heard = try await server.subscribe(to: "room", of: Line.self)
            let room = try await client.subscribe(to: "room", of: Line.self)
            // The response follows the server's subscription on the same connection.
            _ = try await peer.request(Add(left: 0, right: 0))
            impair()
            if isPublished { try await room.publish(Line(text: text)) } else { try await peer.send(Line(text: text)) }
            let stop = Task { await client.stop() }
            stop.cancel()
            await stop.value
            let received =
                await (isPublished ? heard.makeAsyncIterator().next() : server.messages(of: Line.self).next())
            #expect(received?.value.text == text)
        }
    }

    @Test func unsubscribingRefusesMessagesWhileItWaits() async throws {
        var late = LinkFault.sound
        late.delay = 600
        let lines = MessageLogTests.Lines()
        try await withFaultyPair(late, lines: lines) { client, server, peer, impair in
            _ = try await server.subscribe(to: "room", of: Line.self)
            let room = try await client.subscribe(to: "room", of: Line.self)
            _ = try await peer.request(Add(left: 0, right: 0))
            impair()
            try await room.publish(Line(text: "first"))
            let leaving = Task { await room.unsubscribe() }
            await #expect(throws: MessageError.unsubscribed) {
                while true { try await room.publish(Line(text: "more")) }
            }
            let peers = try await client.peers
            #expect(lines.all.withLock { $0.isEmpty } && peers.count == 1, "the wait hasn't ended")
            try await server.peers.first?.disconnect()
            await leaving.value
        }
    }

    @Test(arguments: [false, true]) func aStopRefusesMessagesAndWarnsOfUnconfirmedOnes(isPeerLeaving: Bool) async throws
    {
        var late = LinkFault.sound
        late.delay = 600
        let lines = MessageLogTests.Lines()
        try await withFaultyPair(late, drainTimeout: .seconds(isPeerLeaving ? 600 : 1), lines: lines) {
            client, server, peer, impair in
            let reverse = try #require(await server.peers.first)
            impair()
            // This size makes the node wait for longer than the test may take.
            try await peer.send(
                Line(text: Data((0..<700_000).map { _ in UInt8.random(in: 0...255) }).base64EncodedString()))
            let stop = Task { await client.stop() }
            await #expect(throws: MessageError.stopped) {
                while true { try await peer.send(Line(text: "late")) }
            }
            if isPeerLeaving { await reverse.disconnect() }
            await stop.value
            #expect(lines.all.withLock { $0.count { $0.contains("didn't confirm") } } == 1)
        }
    }

    @Test func topicsRepeatEqualMessagesAndFilterInvalidOnes() async throws {
        try await withPair { client, server, peer in
            let heard = try await server.subscribe(to: "room", of: Line.self) { $0.text != "spam" }
            let room = try await client.subscribe(to: "room", of: Line.self)
            // The response follows the server's subscription on the same connection.
            _ = try await peer.request(Add(left: 0, right: 0))
            for text in ["hi", "spam", "hi"] { try await room.publish(Line(text: text)) }
            var texts: [String] = []
            for await line in heard.prefix(2) { texts.append(line.value.text) }
            #expect(texts == ["hi", "hi"])
            await #expect(throws: MessageError.self) { try await client.subscribe(to: "room", of: Line.self) }
            await room.unsubscribe()
            #expect(await room.makeAsyncIterator().next() == nil)
            await #expect(throws: MessageError.unsubscribed) { try await room.publish(Line(text: "late")) }
        }
    }

    @Test func aCancelledReaderTakesNoMessage() async throws {
        try await withPair { _, server, peer in
            for pause in [0, 50] {
                let reader = Task { await server.messages(of: Line.self).next() }
                try await Task.sleep(for: .milliseconds(pause))
                reader.cancel()
                #expect(await reader.value == nil)
            }
            try await peer.send(Line(text: "kept"))
            #expect(await server.messages(of: Line.self).next()?.value.text == "kept")
        }
    }

    @Test func cancellationStopsTheNodeEvenIfTheBodyIgnoresIt() async throws {
        let (nodes, started) = AsyncStream.makeStream(of: P2PNode.self)
        let task = Task {
            try await P2PNode.run("tested", settings: Self.local) { node in
                let events = node.service.events()
                started.yield(node)
                await Task { for await _ in events {} }.value
            }
        }
        let node = try #require(await nodes.first { _ in true })
        task.cancel()
        try await task.value
        await #expect(throws: MessageError.stopped) { try await node.peers }
    }

    @Test func aFailedConnectLeavesAConcurrentOneAlone() async throws {
        let (resolution, resolve) = AsyncStream.makeStream(of: Void.self)
        let settings = P2PSettings(host: "127.0.0.1") {
            $0.resolver = HostResolver { _ in
                for await _ in resolution {}
                return [.loopback]
            }
        }
        try await P2PNode.run(.tested, settings: Self.local) { server in
            let enode = try await server.enode
            let url = EnodeURL(publicKey: enode.publicKey, host: .name("server.test"), tcpPort: enode.tcpPort)
            try await P2PNode.run("tested", settings: settings) { client in
                let impatient = Task { try await client.connect(url, timeout: .milliseconds(500)) }
                let patient = Task { try await client.connect(url, timeout: .seconds(60)) }
                await #expect(throws: MessageError.self) { try await impatient.value }
                resolve.finish()
                let sum = try await patient.value.request(Add(left: 1, right: 1))
                #expect(sum == 2)
            }
        }
    }

    @Test func aClosedPortFailsAtOnceAndCanBeRetried() async throws {
        let (key, url) = try await P2PNode.run(.tested, settings: Self.local) { node in
            (node.service.configuration.node.key, try await node.enode)
        }
        try await P2PNode.run("tested", settings: Self.local) { client in
            await #expect(throws: MessageError.connectionRefused) {
                try await client.connect(url)
            }
            let settings = P2PSettings(host: "127.0.0.1", port: url.tcpPort, key: key) {
                $0.node.discoveryEnabled = false
            }
            try await P2PNode.run(.tested, settings: settings) { _ in
                let sum = try await client.connect(url).request(Add(left: 1, right: 1))
                #expect(sum == 2)
            }
        }
    }

    @Test func nodesFindEachOtherThroughTheNodeThatTheyConnectTo() async throws {
        try await withPair { client, server, _ in
            var settings = P2PSettings(host: "127.0.0.1", maxPeers: .max)
            settings.dialsDiscoveredNodes = true
            try await P2PNode.run(.tested, settings: settings) { third in
                try await third.connect(server.enode)
                while try await client.peers.count < 2 { try await Task.sleep(for: .milliseconds(50)) }
                await server.stop()
                let id = try await third.enode.publicKey.nodeID
                let sum = try await client.peers.first { $0.id == id }?.request(Add(left: 1, right: 1))
                #expect(sum == 2)
            }
        }
    }

    @Test func waitingForASignalEndsWithTheTask() async {
        // In a child process, because the trap keeps its signal handlers.
        await #expect(processExitsWith: .success) {
            let trap = SignalTrap()
            let task = Task { await trap.wait() }
            task.cancel()
            await task.value
            #expect(!trap.wasCaught)
        }
    }

    @Test func disconnectEndsTheConnectionOfEitherSide() async throws {
        // Discovery could connect the two again.
        let settings = P2PSettings(host: "127.0.0.1") { $0.node.discoveryEnabled = false }
        try await withPair(settings: settings) { client, _, peer in
            await peer.disconnect()
            await #expect(throws: MessageError.disconnected) { try await peer.request(Add(left: 1, right: 1)) }
            let peers = try await client.peers
            #expect(peers.isEmpty)
        }
    }

    @Test func failedConnectionsAreExplained() async throws {
        try await P2PNode.run("tested", settings: Self.local) { node in
            func failure(_ url: String, _ timeout: Duration = .seconds(60)) async -> String {
                await #expect(throws: MessageError.self) { try await node.connect(url, timeout: timeout) }?.description
                    ?? ""
            }
            #expect(await failure("enode://12").contains("public key"))
            let own = try await node.enode
            #expect(await failure("\(own)").contains("is this node"))
            let url = try await P2PNode.run("other", settings: Self.local) { other in
                let url = "\(try await other.enode)"
                #expect(await failure(url).contains("doesn't run tested/1"))
                return url
            }
            try await P2PNode.run("tested", settings: Self.local) { fresh in
                let error = await #expect(throws: MessageError.self) {
                    try await fresh.connect(url, timeout: .seconds(2))
                }
                #expect(error?.description.contains("refused") == true, "\(String(describing: error))")
            }
        }
    }

    @Test(arguments: [
        (P2PSettings(host: "127.0.0.1", relay: true), "relay"),
        (P2PSettings(host: "127.0.0.1", maxPeers: -1), "maxPeers"),
        (P2PSettings(host: "::", proxy: SOCKSProxy(host: "127.0.0.1", port: 1)), "host"),
        (P2PSettings(portMapping: .any, proxy: SOCKSProxy(host: "127.0.0.1", port: 1)), "portMapping"),
    ])
    func conflictingSettingsAreRefusedByName(settings: P2PSettings, name: String) async {
        let error = await #expect(throws: StartError.self) { try await P2PNode.start("tested", settings: settings) }
        #expect(error?.description.hasPrefix(name) == true)
    }

    @Test func aDataDirectoryKeepsTheKeyAndThePeers() async throws {
        let temporary = TemporaryDirectory()
        let path = temporary.path("data")
        let settings = P2PSettings(host: "127.0.0.1", dataDirectory: path) { $0.node.discoveryEnabled = false }
        try await P2PNode.run(.tested, settings: Self.local) { server in
            let key = try await P2PNode.run("tested", settings: settings) { node in
                _ = try await node.connect(server.enode).request(Add(left: 1, right: 1))
                let error = await #expect(throws: StartError.self) {
                    try await P2PNode.start("tested", settings: settings)
                }
                #expect(error?.description.contains("another node uses") == true)
                return try await node.enode.publicKey
            }
            try await P2PNode.run("tested", settings: settings) { node in
                let enode = try await node.enode
                #expect(enode.publicKey == key)
                while try await node.peers.isEmpty { try await Task.sleep(for: .milliseconds(50)) }
            }
        }
        try Data([0xc5, 1]).write(to: URL(fileURLWithPath: path + "/peers.rlp"))
        let error = await #expect(throws: StartError.self) { try await P2PNode.start("tested", settings: settings) }
        #expect(error?.description.contains("is damaged; remove it") == true)
    }

    @Test(arguments: [false, true])
    func connectWaitsWithATimeoutOrForAFormerPeer(wasPeer: Bool) async throws {
        try await P2PNode.run("tested", settings: Self.local) { client in
            let (key, url) = try await P2PNode.run(.tested, settings: Self.local) { node in
                if wasPeer { try await client.connect(node.enode) }
                return (node.service.configuration.node.key, try await node.enode)
            }
            while try await !client.peers.isEmpty { try await Task.sleep(for: .milliseconds(10)) }
            let dial = Task { try await wasPeer ? client.connect(url) : client.connect(url, timeout: .seconds(60)) }
            try await Task.sleep(for: .seconds(1))
            try await P2PNode.run(.tested, settings: P2PSettings(host: "127.0.0.1", port: url.tcpPort, key: key)) { _ in
                let sum = try await dial.value.request(Add(left: 1, right: 1))
                #expect(sum == 2)
            }
        }
    }

    @Test func aFullNodeIntroducesItsPeers() async throws {
        try await P2PNode.run("room", settings: P2PSettings(host: "127.0.0.1", maxPeers: 1)) { full in
            try await P2PNode.run("room", settings: Self.local) { member in
                try await member.connect(full.enode)
                try await P2PNode.run("room", settings: Self.local) { newcomer in
                    _ = try await newcomer.subscribe(to: "lobby", of: Line.self)
                    await #expect(throws: MessageError.peerFull) { try await newcomer.connect(full.enode) }
                    let ids = try await newcomer.peers.map(\.id)
                    #expect(ids.contains(member.id))
                }
            }
        }
    }
}
