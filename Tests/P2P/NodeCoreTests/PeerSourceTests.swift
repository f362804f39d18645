import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@Suite("DNS node lists and local network discovery")
struct PeerSourceTests {
    private static let start = Instant(unixSeconds: 1_760_000_000)

    private var now = start
    /// The TXT records of all lists; nil if no name server answers.
    private var texts: [String: String]? = [:]

    private static func key(_ number: Int) -> PrivateKey {
        var random = NodeRandom(seed: UInt64(number), stream: 5)
        return PrivateKey.generate(using: &random)
    }

    private static func record(_ number: Int, ip: IPAddress? = nil) throws -> NodeRecord {
        var draft = NodeRecordDraft()
        draft.setAddress(ip ?? .v4(0x2200_0001 + UInt32(number) << 16))
        draft.set(NodeRecord.Key.tcp, integer: 30303)
        draft.set(NodeRecord.Key.udp, integer: 30303)
        return try draft.signed(seq: 1, by: key(number))
    }

    private static func node(
        on store: any KeyValueStore = MemoryStore(), _ change: (inout NodeConfiguration) -> Void
    ) throws -> NodeCore {
        var configuration = NodeConfiguration(
            key: key(0), clientID: "test", advertisedIP: .v4(0x2300_0001), udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        change(&configuration)
        var core = try NodeCore(
            configuration: configuration, store: store, random: NodeRandom(seed: 1), now: start)
        core.handle(.start, now: start)
        return core
    }

    private struct Activity: KernelLoop {
        var nodes: [NodeCore]
        var now: Instant
        let texts: [String: String]?
        var dials: [Endpoint] = []
        var lookups = 0
        var warnings: [String] = []
        var datagrams: [Endpoint] = []
        var multicasts: [[UInt8]] = []

        mutating func perform(_ effect: KernelEffect, of index: Int) {
            switch effect {
            case .resolveTexts(let lookup):
                lookups += 1
                let found = texts.map { $0[lookup.name].map { [$0] } ?? [] }
                nodes[index].handle(.textsResolved(lookup, found), now: now)
            case .dial(_, let endpoint, _): dials.append(endpoint)
            case .sendDatagram(_, let endpoint): datagrams.append(endpoint)
            case .sendMulticast(let bytes): multicasts.append(bytes)
            case .event(.nameNotFound(let reason, _)), .event(.peersForgotten(let reason)): warnings.append(reason)
            case .run: nodes[index].completeJobs(in: [effect], now: now)
            default: break
            }
        }
    }

    /// Runs the node for some seconds. Each lookup is answered at once; dials never end.
    private mutating func run(_ core: inout NodeCore, _ seconds: Int64) -> Activity {
        var activity = Activity(nodes: [core], now: now, texts: texts)
        activity.run(for: .seconds(seconds))
        core = activity.nodes[0]
        now = activity.now
        return activity
    }

    private static func known(_ core: NodeCore, _ kind: PeerSource.Kind) -> Int? {
        core.snapshot(now: start).sources.first { $0.kind == kind }?.known
    }

    @Test("a node dials the nodes in its list")
    mutating func list() throws {
        let list = try NodeList(
            of: (1...5).map { try Self.record($0) }, domain: "example.org", sequence: 1, signedBy: Self.key(99))
        texts = list.texts
        var core = try Self.node { $0.peerSources.nodeLists = [list.url] }
        let activity = run(&core, 10)
        #expect(Set(activity.dials) == Set((1...5).map { Endpoint(ip: .v4(0x2200_0001 + $0 << 16), port: 30303) }))
        #expect(activity.warnings.isEmpty)
        #expect(Self.known(core, .dns) == 5)
    }

    @Test("linked lists share the candidate quota of the configured list")
    mutating func share() throws {
        let lists = try (0..<3).map { index in
            try NodeList(
                of: (1...60).map { try Self.record(100 * index + $0) }, domain: "l\(index).example.org", sequence: 1,
                signedBy: Self.key(1000 + index))
        }
        let top = try NodeList(
            of: [], links: lists.map(\.url), domain: "example.org", sequence: 1, signedBy: Self.key(99))
        texts = (lists + [top]).reduce(into: [:]) { $0.merge($1.texts) { first, _ in first } }
        var core = try Self.node { $0.peerSources.nodeLists = [top.url] }
        let activity = run(&core, 120)
        #expect(Self.known(core, .dns) == PeerLimits().maxHearsayPerPeer)
        #expect(activity.lookups < 200, "a list that has filled its quota is paused")
    }

    @Test("a node without free slots looks nothing up")
    mutating func enoughPeers() throws {
        let list = try NodeList(of: [Self.record(1)], domain: "example.org", sequence: 1, signedBy: Self.key(99))
        texts = list.texts
        var core = try Self.node {
            $0.peerSources.nodeLists = [list.url]
            $0.maxPeers = 0
        }
        #expect(run(&core, 100).lookups == 0)
    }

    @Test("an address of a local network is dialed only by a node that is in one", arguments: [true, false])
    mutating func localAddresses(isLocal: Bool) throws {
        let record = try Self.record(1, ip: .v4(0xc0a8_0109))
        let list = try NodeList(of: [record], domain: "example.org", sequence: 1, signedBy: Self.key(99))
        texts = list.texts
        var core = try Self.node {
            $0.peerSources.nodeLists = [list.url]
            if isLocal { $0.advertisedIP = .v4(0xc0a8_0101) }
        }
        #expect(run(&core, 10).dials.count == (isLocal ? 1 : 0))
    }

    @Test("without a name server there is one warning, and the list is retried")
    mutating func offline() throws {
        let list = try NodeList(of: [Self.record(1)], domain: "example.org", sequence: 1, signedBy: Self.key(99))
        texts = nil
        var core = try Self.node { $0.peerSources.nodeLists = [list.url] }
        let activity = run(&core, 600)
        #expect(activity.lookups > 3)
        #expect(activity.warnings == ["the DNS lookup of the node list at example.org got no response"])
        texts = list.texts
        #expect(run(&core, 1800).dials.count == 1)
    }

    @Test("discovery begins with listed nodes if it has no others")
    mutating func discovery() throws {
        let list = try NodeList(of: [Self.record(1)], domain: "example.org", sequence: 1, signedBy: Self.key(99))
        texts = list.texts
        var core = try Self.node {
            $0.peerSources.nodeLists = [list.url]
            $0.discoveryEnabled = true
        }
        #expect(run(&core, 3).datagrams.contains(Endpoint(ip: .v4(0x2201_0001), port: 30303)))
    }

    @Test("a node on the local network is dialed where its announcement came from, and this one isn't")
    mutating func localNetwork() throws {
        var core = try Self.node { $0.peerSources.localNetwork = true }
        let own = run(&core, 1).multicasts
        #expect(own.count >= 2, "a query and an announcement")
        for bytes in own { core.handle(.multicast(bytes, from: LocalSearch.groupV4), now: now) }
        var search = LocalSearch(now: now)
        let source = Endpoint(ip: .v4(0xc0a8_0109), port: 5353)
        for bytes in search.datagrams(announcing: try Self.record(1), now: now) {
            core.handle(.multicast(bytes, from: source), now: now)
        }
        #expect(run(&core, 1).dials == [Endpoint(ip: source.ip, port: 30303)])
        #expect(Self.known(core, .lan) == 1)
    }

    @Test("an outdated list is rejected after a restart, unless the stored sequence numbers are damaged")
    mutating func sequencesOverARestart() throws {
        func list(_ sequence: UInt64) throws -> NodeList {
            try NodeList(of: [Self.record(1)], domain: "example.org", sequence: sequence, signedBy: Self.key(99))
        }
        let store = MemoryStore()
        let records = Records(store, owner: "dns")
        let url = try list(1).url
        func restarted() throws -> NodeCore { try Self.node(on: store) { $0.peerSources.nodeLists = [url] } }
        for (sequence, isDialed) in [(5, true), (4, false), (6, true), (5, false)] as [(UInt64, Bool)] {
            texts = try list(sequence).texts
            var core = try restarted()
            let activity = run(&core, 10)
            #expect(activity.dials.isEmpty != isDialed, "\(sequence)")
            #expect(activity.warnings.count == (isDialed ? 0 : 1), "\(activity.warnings)")
        }
        #expect(try records.get("sequences").map { String(decoding: $0, as: UTF8.self) }?.hasSuffix(" 6\n") == true)
        try records.put("sequences", [0xff, 0x00, 0x0a, 0x20])
        var core = try restarted()
        let activity = run(&core, 10)
        #expect(activity.dials.count == 1 && activity.warnings.count == 1, "\(activity.warnings)")
    }
}
