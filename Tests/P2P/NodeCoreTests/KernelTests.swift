import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Synchronization
import Testing

@testable import StarlingNodeCore

/// A capability that greets its peers, counts on a worker thread, and reports its peer count.
private struct Greeter: Capability {
    struct Message: CapabilityMessage {
        static let reservedIDs: UInt8 = 1
        let id: UInt8 = 0
        let number: UInt64

        init(_ number: UInt64) { self.number = number }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            number = try WireError.decodeList(payload) { (list) throws(RLPError) in try list.read(UInt64.self) }
        }

        func encode(into writer: inout RLPWriter) { writer.list { $0.write(number) } }
    }

    enum Event: Sendable, Equatable {
        case greeted(UInt64)
        case counted(Int)
    }

    enum Command: Sendable {
        case count(ReplyTo<Int>)
    }

    static let name = CapabilityName("greet", version: 1)

    var joinedCount: UInt64 = 0

    var namedMetrics: [NamedMetric] { [.counter("greet_joined_total", "Peers that have joined.", joinedCount)] }

    mutating func started(_ node: inout CapabilityContext<Self>) { node.setRecordEntry("greet", rlp: [0x01]) }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        joinedCount += 1
        node.send(Message(UInt64(node.peers.count)), to: peer)
        node.run("count") { 20 + 22 }
    }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.emit(.greeted(message.number))
    }

    mutating func jobCompleted(_ result: Int, _ node: inout CapabilityContext<Self>) { node.emit(.counted(result)) }

    mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .count(let receiver): node.reply(node.peers.count, to: receiver)
        }
    }
}

/// A capability without versions, which peers never see.
private struct Unadvertised: Capability {
    typealias Message = NoMessages
    typealias Event = Int

    static let name = CapabilityName("local", version: 1)
    static let versions: [UInt64] = []

    mutating func started(_ node: inout CapabilityContext<Self>) { node.emit(7) }
}

@Suite("The kernel without a chain")
struct KernelTests {
    private let now = Instant(unixSeconds: 1_760_000_000)

    private func key(_ number: UInt64) -> PrivateKey {
        var random = NodeRandom(seed: number, stream: 5)
        return PrivateKey.generate(using: &random)
    }

    private func node(on store: MemoryStore = MemoryStore()) throws -> NodeCore {
        var configuration = NodeConfiguration(key: key(0), clientID: "test", udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        var core = try NodeCore(configuration: configuration, store: store, random: NodeRandom(seed: 1), now: now)
        core.register(Greeter())
        core.handle(.start, now: now)
        return core
    }

    /// A peer that shares the capability.
    private func join(_ core: inout NodeCore, peer: UInt64 = 1) {
        let id = ConnectionID(accepted: peer)
        let hello = PeerHello(clientID: "other", p2pVersion: 5, listenPort: 0, capabilities: [], shared: [0])
        core.handle(.accepted(id, from: Endpoint(ip: .loopback, port: 5)), now: now)
        core.handle(.connection(id, [.identified(key(peer).publicKey), .ready(hello)]), now: now)
    }

    private func events(_ effects: [KernelEffect]) -> [Greeter.Event] {
        effects.compactMap { effect in
            if case .event(let event) = effect { event.event(of: Greeter.self) } else { nil }
        }
    }

    @Test("its Hello has no eth, its store no chain, and its record what the capability has set")
    func withoutChain() throws {
        let store = MemoryStore()
        var core = try node(on: store)
        #expect(
            core.localHello.capabilities.map(\.name.description) == ["greet/1", "topics/2", "st.piece/1"])
        #expect(NodeCore.columns.map(\.name) == ["peers", "capabilities"])
        core.handle(.stop, now: now)
        #expect(core.status.record.ethEntry == nil)
        #expect(core.status.record.value(of: "greet").map { Array($0) } == [0x01])
    }

    @Test("a snapshot has peers, metrics and decisions of one moment, and doesn't change with the node")
    func snapshot() throws {
        var core = try node()
        let before = core.snapshot(now: now)
        join(&core)
        let after = core.snapshot(now: now)
        #expect(before.peers.isEmpty && before.status.peerCount == 0 && before.metrics.map(\.value) == [0])
        #expect(before.journal.count(of: .connected) == 0)
        #expect(after.peers.map(\.peer.id) == [key(1).publicKey.nodeID] && after.status.peerCount == 1)
        #expect(after.metrics == [.counter("greet_joined_total", "Peers that have joined.", 1)])
        #expect(after.journal.count(of: .connected) == 1)
        #expect(after.capabilities.map(\.peerCount) == [1, 0, 0])
        #expect(after.contact.id == key(0).publicKey.nodeID && after.contact.tcpPort == 30303)
        // No host has added a part.
        #expect(after[Int.self] == nil)
    }

    @Test("messages, jobs and events keep their types")
    func typed() throws {
        var core = try node()
        join(&core)
        var effects = core.takeEffects()
        let sent = effects.compactMap { effect -> [OutboundMessage]? in
            if case .send(_, let messages) = effect { messages } else { nil }
        }
        #expect(sent.joined().map(\.id) == [0] && sent.joined().map(\.capability) == [0])
        for case .run(let id, let job) in effects {
            job.work()
            core.handle(.jobCompleted(id), now: now)
            // A duplicate completion is ignored.
            core.handle(.jobCompleted(id), now: now)
        }
        effects = core.takeEffects()
        #expect(events(effects) == [.counted(42)])
        let message = ConnectionEvent.message(capability: 0, id: 0, payload: [0xc1, 7])
        core.handle(.connection(ConnectionID(accepted: 1), [message]), now: now)
        #expect(events(core.takeEffects()) == [.greeted(7)])
    }

    @Test("a capability without versions reports its events under its name")
    func eventWithoutVersions() throws {
        let configuration = NodeConfiguration(key: key(0), clientID: "test", udpPort: 30303, tcpPort: 30303)
        var core = try NodeCore(
            configuration: configuration, store: MemoryStore(), random: NodeRandom(seed: 1), now: now)
        core.register(Unadvertised())
        core.handle(.start, now: now)
        let numbers = core.takeEffects().compactMap {
            if case .event(let event) = $0 { event.event(of: Unadvertised.self) } else { nil }
        }
        #expect(numbers == [7])
    }

    @Test("the messages of a tick arrive in order, and before their connection ends")
    func tick() throws {
        var core = try node()
        for peer: UInt64 in 1...2 { join(&core, peer: peer) }
        _ = core.takeEffects()
        func batch(_ peer: UInt64, _ numbers: [UInt8], then last: [ConnectionEvent] = []) -> ConnectionBatch {
            let messages = numbers.map { ConnectionEvent.message(capability: 0, id: 0, payload: [0xc1, $0]) }
            return ConnectionBatch(ConnectionID(accepted: peer), messages + last)
        }
        core.handle([batch(1, [1, 2]), batch(2, [3], then: [.closed(.network)]), batch(1, [4])], now: now)
        #expect(events(core.takeEffects()) == (1...4).map { .greeted($0) })
    }

    @Test("it verifies nodes on demand, and raises its number of dials gradually")
    func gradualStart() throws {
        let core = try node()
        #expect(core.discovery.sample != nil)
        #expect(core.peers.limits.initialDialed < core.peers.limits.maxDialed)
    }

    @Test("an offence is an event only if the peer book penalizes it")
    func excusedOffences() throws {
        var core = try node()
        join(&core)
        let id = ConnectionID(accepted: 1)
        // So much data explains a timeout: the peer may have an upload limit.
        core.peers.credit(.usefulResponse, to: id, bytes: 100 << 10, now: now)
        core.report(.requestTimeout, by: id)
        core.report(.malformedMessage, by: id)
        // The peer is being disconnected, so it isn't penalized again.
        core.report(.spam, by: id)
        core.drainPeerBook()
        let reported: [Offence] = core.takeEffects().compactMap {
            if case .event(.offence(_, let offence)) = $0 { offence } else { nil }
        }
        #expect(reported == [.malformedMessage] && core.journal.count(of: .offence) == 1)
    }

    @Test("a command's reply goes to its callback")
    func reply() throws {
        var core = try node()
        join(&core)
        _ = core.takeEffects()
        let replies = Replies()
        core.handle(.command(Greeter.name, Greeter.Command.count(ReplyTo { replies.record($0) })), now: now)
        for case .reply(let reply) in core.takeEffects() { reply() }
        #expect(replies.values == [1])
        // A command for an unknown capability is ignored.
        core.handle(.command(CapabilityName("nobody", version: 1), 5), now: now)
        #expect(core.takeEffects().isEmpty)
    }

    private final class Replies: Sendable {
        private let state = Mutex<[Int]>([])
        var values: [Int] { state.withLock { $0 } }
        func record(_ value: Int) { state.withLock { $0.append(value) } }
    }
}
