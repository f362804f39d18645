import Logging
import NIOCore
import NIOPosix
import StarlingBlocks
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingEthWire
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingStorage
import Testing

@testable import StarlingRuntime

@Suite("Probes of a running node", .timeLimit(.minutes(1)))
struct ProbeTests {
    @Test func rlpx() async throws {
        let service = try TestNode.service(0)
        try await service.register(Counting(count: 0))
        try await service.start()
        let contact = try await TestNode.contact(service)
        let report = try await ProbeClient().rlpx(contact.enode)
        #expect(report.publicKey == DevAccounts.nodeKey(0).publicKey)
        #expect(report.endpoint == contact.tcpEndpoint)
        #expect(report.hello.clientID == "test/0")
        #expect(report.hello.p2pVersion == 5)
        #expect(report.hello.capabilities.contains(Counting.name))
        #expect(report.hello.capabilities.contains(EthVersion.eth69.name))
        let status = try #require(report.status)
        #expect(status.networkID == Genesis.devnetChainID)
        let head = try #require(try await service.snapshot.chain).status.head
        #expect(status.genesisHash == head.hash)
        #expect(status.head.hash == status.genesisHash)
        #expect(report.ended == nil)
        let latencies = report.latencies
        #expect(latencies.connect > .zero && latencies.handshake > .zero && latencies.hello > .zero)
        #expect(try #require(latencies.status) > .zero)
        await service.stop()
    }

    @Test func discv4() async throws {
        let service = try TestNode.service(0) { $0.node.discoveryEnabled = true }
        try await service.start()
        let contact = try await TestNode.contact(service)
        let report = try await ProbeClient().discv4(contact.enode)
        #expect(report.endpoint == contact.udpEndpoint)
        #expect(report.observed?.ip == .loopback)
        #expect(report.latency > .zero)
        let record = try #require(report.record)
        #expect(record.publicKey == DevAccounts.nodeKey(0).publicKey)
        #expect(report.recordSeq == record.seq)
        #expect(try await service.snapshot.sockets.traffic.datagramsReceived > 0)
        await service.stop()
    }

    @Test func discv4ReportsAnotherKey() async throws {
        let service = try TestNode.service(0) { $0.node.discoveryEnabled = true }
        try await service.start()
        let contact = try await TestNode.contact(service)
        let wrong = NodeContact(
            publicKey: DevAccounts.nodeKey(9).publicKey, ip: contact.ip, udpPort: contact.udpPort,
            tcpPort: contact.tcpPort)
        let error = await #expect(throws: ProbeError.self) { try await ProbeClient().discv4(wrong.enode) }
        #expect(error?.description.hasSuffix("public key mismatch: the node there is \(contact.enode)") == true)
        await service.stop()
    }

    /// The pinged endpoint is silent, and the key's owner contacts the probe from another port.
    @Test func discv4IgnoresOtherEndpoints() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let silent = try await DatagramSocket.bind(host: "127.0.0.1", port: 0, on: loop, logger: Logger(label: "test"))
        let (sources, continuation) = AsyncStream.makeStream(of: Endpoint.self)
        loop.execute { silent.open { for datagram in $0 { continuation.yield(datagram.from) } } }
        let probe = ProbeClient(timeout: .seconds(1))
        let owner = ProbeClient(timeout: .seconds(1))
        let named = NodeContact(publicKey: owner.identity.publicKey, ip: .loopback, udpPort: silent.port, tcpPort: 1)
        async let report = try? probe.discv4(named.enode)
        let source = try #require(await sources.first { _ in true })
        let back = NodeContact(publicKey: probe.identity.publicKey, ip: .loopback, udpPort: source.port, tcpPort: 1)
        await #expect(throws: ProbeError.self) { try await owner.discv4(back.enode) }
        #expect(await report == nil)
        try await loop.flatSubmit { silent.close() }.get()
    }

    /// The node speaks both versions on one port.
    @Test(arguments: DiscoveryVersion.allCases)
    func aNodeIsFoundByItsKey(_ version: DiscoveryVersion) async throws {
        let first = try TestNode.service(0) { $0.node.discoveryEnabled = true }
        try await first.start()
        let boot = try await TestNode.contact(first)
        let others = try (1...2).map { index in
            try TestNode.service(index) {
                $0.node.discoveryEnabled = true
                $0.node.bootnodes = [.contact(boot)]
            }
        }
        for other in others { try await other.start() }
        let ping = try await ProbeClient().ping(boot.enode, by: version)
        #expect(ping.record?.publicKey == boot.publicKey && ping.observed?.ip == .loopback)
        // The first node names the others once they have answered it.
        while try await first.read({ $0.discoveryTable?.entries.count { $0.liveVersions.contains(version) } }) != 2 {
            try await Task.sleep(for: .milliseconds(20))
        }
        let last = try await TestNode.contact(others[1])
        let found = try await ProbeClient().find(last.publicKey, from: [boot.enode], by: version)
        #expect(found.endpoint == last.udpEndpoint && found.record?.publicKey == last.publicKey)
        var keys: Set<PublicKey> = []
        for await step in try await ProbeClient().crawl(from: [boot.enode], by: version, for: .seconds(10)) {
            if let report = step.report { keys.insert(report.publicKey) }
        }
        #expect(keys.count == 3)
        for service in [first] + others { await service.stop() }
    }

    @Test func nobodyListens() async throws {
        let service = try TestNode.service(0) { $0.node.discoveryEnabled = true }
        try await service.start()
        let contact = try await TestNode.contact(service)
        await service.stop()
        let error = await #expect(throws: ProbeError.self) { try await ProbeClient().rlpx(contact.enode) }
        guard case .unreachable(contact.tcpEndpoint, _)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        let probe = ProbeClient(timeout: .milliseconds(50))
        let silence = await #expect(throws: ProbeError.self) { try await probe.discv4(contact.enode) }
        guard case .noAnswer(contact.udpEndpoint)? = silence else {
            Issue.record("\(String(describing: silence))")
            return
        }
    }

    @Test func anotherNodeIsThere() async throws {
        let service = try TestNode.service(0)
        try await service.start()
        let contact = try await TestNode.contact(service)
        let stranger = NodeContact(
            publicKey: DevAccounts.nodeKey(9).publicKey, ip: contact.ip, udpPort: 0, tcpPort: contact.tcpPort)
        // The node can't decrypt what is meant for another, and closes.
        let error = await #expect(throws: ProbeError.self) { try await ProbeClient().rlpx(stranger.enode) }
        guard case .closed(contact.tcpEndpoint, .network)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        await service.stop()
    }

    /// A node that says Hello with these capabilities, and nothing more.
    private func mute(_ names: [CapabilityName]) async throws -> (Listener, NodeContact) {
        let group = MultiThreadedEventLoopGroup.singleton
        let home = group.next()
        let key = DevAccounts.nodeKey(3)
        let hello = LocalHello(
            clientID: "mute",
            capabilities: names.map { CapabilityDescriptor(name: $0, messageCount: 18, limits: .standard) })
        let owner = RecordingOwner()
        let logger = Logger(label: "test")
        let listener = try await Listener.bind(host: "127.0.0.1", port: 0, on: home, children: group, logger: logger) {
            let setup = ConnectionSetup(identity: key, hello: hello, clock: NodeClock(), logger: logger)
            return ConnectionHandler(
                id: ConnectionID(rawValue: 1), role: .recipient, on: $0.eventLoop, setup: setup, owner: owner)
        }
        try await home.submit { listener.open() }.get()
        return (listener, NodeContact(publicKey: key.publicKey, ip: .loopback, udpPort: 0, tcpPort: listener.port))
    }

    @Test func aHelloWithoutStatusIsReported() async throws {
        let (listener, contact) = try await mute([EthVersion.eth69.name])
        let report = try await ProbeClient().rlpx(contact.enode)
        #expect(report.hello.clientID == "mute" && report.status == nil && report.ended == nil)
        try await listener.close().get()
    }

    @Test func theHelloOfANodeThatSharesNothingIsReported() async throws {
        let les = CapabilityName("les", version: 4)
        let (listener, contact) = try await mute([les])
        let report = try await ProbeClient().rlpx(contact.enode)
        #expect(report.hello.capabilities == [les] && report.ended != nil && report.status == nil)
        try await listener.close().get()
    }

    @Test func names() async throws {
        let service = try TestNode.service(0)
        try await service.start()
        let contact = try await TestNode.contact(service)
        var named = contact.enode
        named.host = .name("localhost")
        #expect(try await named.resolved()?.tcpPort == contact.tcpPort)
        #expect(try await ProbeClient().rlpx(named).hello.clientID == "test/0")
        named.host = .name("no-such-host.invalid")
        let unknown = named
        let error = await #expect(throws: ProbeError.self) { try await ProbeClient().rlpx(unknown) }
        #expect(error.map { "\($0)" } == "no address found for the host name 'no-such-host.invalid'")
        named.host = nil
        let incomplete = named
        await #expect(throws: ProbeError.self) { try await ProbeClient().rlpx(incomplete) }
        await service.stop()
    }
}
