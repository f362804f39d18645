import StarlingBlocks
import StarlingDevP2P
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

/// End-to-end downloads of trusted headers, from several peers in parallel.
@Suite("Headers from peers that are slow, lie or stall")
struct HeaderDownloadTests {
    private static let length = 3_000
    private static let chain = TestChain(length: length, emptyEvery: 1)
    private static let served = try? store(of: chain, upTo: length)

    private static func store(of chain: TestChain, upTo number: Int) throws -> ChainStore {
        let store = ChainStore(MemoryStore())
        try chain.store(upTo: number, in: store)
        return store
    }

    private static func server(
        _ id: UInt64, _ misbehaviour: TrustedNetwork.Misbehaviour = .none, milliseconds: Int = 50,
        perItem: Duration = .microseconds(20),
        store: ChainStore? = nil
    ) throws -> TrustedNetwork.Server {
        TrustedNetwork.Server(
            peer: .numbered(id), store: try #require(store ?? served), misbehaviour: misbehaviour,
            latency: .milliseconds(milliseconds),
            perItem: perItem)
    }

    private func expectComplete(_ store: ChainStore, from first: Int = 1, to last: Int = Self.length) throws {
        for number in stride(from: first, through: last, by: 41) {
            let block = Self.chain.blocks[number]
            #expect(try store.trustedHash(block.number) == block.hash, "\(number)")
            #expect(try store.header(number: block.number, hash: block.hash) == block.header, "\(number)")
        }
    }

    @Test("reports a block that no peer has, and downloads it once a peer with it connects")
    func unknownBlock() throws {
        let store = try Self.store(of: Self.chain, upTo: 0)
        var network = try TrustedNetwork(store)
        network.trust(Self.chain.tip.hash)
        network.run(for: .seconds(60)) { _ in false }
        #expect(
            network.headers.downloader.unknownBlock(now: network.now + .seconds(60)) == nil, "there is nobody to ask")
        network.join(try Self.server(1, store: Self.store(of: Self.chain, upTo: 100)))
        network.run(for: .seconds(40)) { _ in false }
        #expect(network.headers.downloader.unknownBlock(now: network.now) == Self.chain.tip.hash)
        #expect(network.offences.isEmpty)
        network.join(try Self.server(2))
        network.run { !$0.found.isEmpty }
        #expect(
            network.found == [UInt64(Self.length)] && network.headers.downloader.unknownBlock(now: network.now) == nil)
    }

    @Test("a fast, a slow, a stalling and two lying peers: each header is fetched once from the honest ones")
    func allKinds() throws {
        let store = try Self.store(of: Self.chain, upTo: 0)
        var network = try TrustedNetwork(store)
        network.join(try Self.server(1, milliseconds: 20))
        network.join(try Self.server(2, milliseconds: 300, perItem: .milliseconds(10)))
        network.join(try Self.server(3, .silent))
        network.join(try Self.server(4, .broken))
        let other = Self.chain.branch(after: 10, length: 1_500, salt: 9)
        network.join(try Self.server(5, .otherChain, store: try Self.store(of: other, upTo: 1_510)))
        network.trust(Self.chain.tip.hash)
        network.run { !$0.found.isEmpty }
        #expect(network.found == [UInt64(Self.length)])
        // The stalling peer is reported at its timeout.
        network.run { $0.offences.contains("requestTimeout #3") }
        try expectComplete(store)
        let repeats = network.honestHeaders - Self.length
        #expect((0...Self.length / 20).contains(repeats), "\(repeats) headers were fetched again")
        #expect(network.allHeaders - network.honestHeaders < 1_500, "what liars have sent")
        #expect(network.offences.contains("invalidResponse #4") && network.offences.contains("requestTimeout #3"))
        #expect(!network.offences.contains { $0.hasPrefix("invalidResponse") && !$0.hasSuffix("#4") })
        #expect(network.peakParts <= 48, "memory is bounded")
    }

    @Test("a restart continues with the headers that are stored")
    func restart() throws {
        let store = try Self.store(of: Self.chain, upTo: 0)
        var network = try TrustedNetwork(store)
        for id in 1...3 { network.join(try Self.server(UInt64(id))) }
        network.trust(Self.chain.tip.hash)
        network.run { $0.headers.chain.unfinished.map { $0.low < 2_000 } ?? false }
        let stored = try #require(try store.trustedChain().unfinished)
        var next = try TrustedNetwork(store)
        for id in 1...3 { next.join(try Self.server(UInt64(id))) }
        next.trust(Self.chain.tip.hash)
        next.run { !$0.found.isEmpty }
        try expectComplete(store)
        #expect(next.allHeaders == Int(stored.low) - 1, "only those below \(stored.low)")
    }

    @Test("refetches nothing when the trusted head moves or reorganizes during the download")
    func movingHead() throws {
        let store = try Self.store(of: Self.chain, upTo: 0)
        var network = try TrustedNetwork(store)
        for id in 1...2 { network.join(try Self.server(UInt64(id))) }
        let branch = Self.chain.branch(after: 2_500, length: 30, salt: 5)
        network.join(try Self.server(3, store: try Self.store(of: branch, upTo: 2_530)))
        network.trust(Self.chain.blocks[2_000].hash)
        // Each head is set once the previous one's header is stored, while older headers are still missing.
        for number in [2_001, 2_002, 2_400] {
            network.run { $0.headers.chain.unfinished?.top.number ?? 0 >= 2_000 }
            network.trust(Self.chain.blocks[number].hash)
            network.run { $0.headers.chain.segments.first?.top.number == UInt64(number) }
        }
        network.trust(branch.tip.hash)
        network.run { $0.headers.chain.segments.first?.numbers.contains(2_529) == true }
        network.trust(Self.chain.blocks[2_600].hash)
        network.run { $0.found.last == 2_600 }
        try expectComplete(store, to: 2_600)
        #expect(network.headers.chain.joined?.numbers == 1..<2_601)
        // At most 30 headers of the branch, and as many to find where it begins.
        #expect((2_600..<2_700).contains(network.allHeaders), "\(network.allHeaders)")
    }

    @Test("a head that goes back to a block of the trusted chain needs no headers")
    func backwards() throws {
        let store = try Self.store(of: Self.chain, upTo: 100)
        var network = try TrustedNetwork(store, localHead: 100)
        network.join(try Self.server(1))
        network.trust(Self.chain.blocks[300].hash)
        network.run { $0.found.last == 300 }
        #expect(network.allHeaders == 200)
        network.trust(Self.chain.blocks[250].hash)
        network.run { $0.found.last == 250 }
        #expect(network.headers.chain.joined?.numbers == 101..<251 && network.allHeaders == 201)
        network.trust(Self.chain.blocks[90].hash)
        network.run { $0.found.last == 90 }
        #expect(network.headers.chain.joined?.numbers.isEmpty == true && network.allHeaders == 201)
    }

    @Test("headers that come with the trusted block aren't requested; after a stop nothing is")
    func givenHeaders() throws {
        let store = try Self.store(of: Self.chain, upTo: 100)
        var network = try TrustedNetwork(store, localHead: 100)
        network.join(try Self.server(1))
        network.trust(Self.chain.blocks[300].hash, headers: Self.chain.blocks[201...300].map(\.header))
        network.run { $0.found.last == 300 }
        try expectComplete(store, from: 101, to: 300)
        #expect(network.allHeaders == 100)
        network.headers.trust(Self.chain.blocks[900].hash, now: network.now)
        network.headers.downloader.stop()
        network.run(for: .seconds(30)) { _ in false }
        #expect(network.found == [300])
    }

    @Test("downloads bodies from all peers in parallel, and replaces lying and stalling peers")
    func bodies() throws {
        let chain = TestChain(length: 400)
        let full = try Self.store(of: chain, upTo: 400)
        let store = try Self.store(of: chain, upTo: 0)
        var batch = WriteBatch()
        for block in chain.blocks.dropFirst() {
            batch.put(trusted: block.hash, number: block.number, header: block.header.rlp[...])
        }
        try store.store.write(batch, durable: false)
        var network = try TrustedNetwork(store)
        for (id, misbehaviour) in [(1, .none), (2, .none), (3, .silent), (4, .broken)]
            as [(UInt64, TrustedNetwork.Misbehaviour)]
        {
            network.join(try Self.server(id, misbehaviour, store: full))
        }
        network.want(WantedBlocks(last: 400, trusted: 1..<401))
        network.run { $0.bodies.firstMissing == 401 }
        for block in chain.blocks.dropFirst() {
            #expect(try store.body(number: block.number, hash: block.hash) == block.body)
        }
        #expect(network.offences.contains("invalidResponse #4") && network.now < Instant(unixSeconds: 1_000_012))
        #expect(network.allBodies < 500)
    }
}
