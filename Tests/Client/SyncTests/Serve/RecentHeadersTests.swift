import StarlingBlocks
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("The cache of recent headers")
struct RecentHeadersTests {
    private static let chain = TestChain(length: 2400, emptyEvery: 1)

    private static func server(of chain: TestChain) throws -> ChainServer {
        let store = ChainStore(MemoryStore())
        try chain.store(upTo: chain.blocks.count - 1, in: store)
        return ChainServer(store)
    }

    private static func request(_ number: UInt64, limit: UInt64 = 1) -> EthMessage {
        .getBlockHeaders(requestID: 1, HeadersRequest(from: .number(number), limit: limit))
    }

    /// Requests a header repeatedly, so that the cache is filled down to it.
    private static func ask(_ number: UInt64, _ recent: inout RecentHeaders, _ server: ChainServer) throws {
        for _ in 0..<10 { if let run = try recent.gap?.read(for: request(number), from: server) { recent.add(run) } }
    }

    private static func held(_ recent: RecentHeaders) -> [UInt64] {
        (0...2500).filter { recent.response(to: request($0)) != nil }
    }

    @Test("gives the same responses as the store") func matchesTheStore() throws {
        let server = try Self.server(of: Self.chain)
        var recent = RecentHeaders(head: Self.chain.head(2400).id)
        try Self.ask(1900, &recent, server)
        var random = NodeRandom(seed: 1)
        var answered = 0
        for _ in 0..<600 {
            let number = Int.random(in: 1850...2400, using: &random)
            let request = HeadersRequest(
                from: random.next() % 2 == 0 ? .number(UInt64(number)) : .hash(Self.chain.blocks[number].hash),
                limit: [0, 1, 2, 30, 200, .max].randomElement(using: &random) ?? 1,
                skip: [0, 0, 0, 1, 7, 2047, .max].randomElement(using: &random) ?? 0, isReverse: random.next() % 2 == 0)
            let message = EthMessage.getBlockHeaders(requestID: 5, request)
            let bytes = [0, 2000, 1 << 21].randomElement(using: &random) ?? 0
            guard case .blockHeaders(5, let headers)? = recent.response(to: message)?.message(maxBytes: bytes) else {
                continue
            }
            #expect(try headers == server.headers(request, maxBytes: bytes))
            answered += 1
        }
        #expect(answered > 150)
    }

    @Test("holds the headers from the oldest requested one to the head, up to a count limit") func count() throws {
        let server = try Self.server(of: Self.chain)
        var recent = RecentHeaders(head: Self.chain.head(2297).id)
        recent.follow(Self.chain.head(2298))
        try Self.ask(100, &recent, server)
        #expect(Self.held(recent).isEmpty)
        try Self.ask(2297, &recent, server)
        recent.follow(Self.chain.head(2299))
        #expect(Self.held(recent) == [2297, 2298, 2299])
        try Self.ask(252, &recent, server)
        recent.follow(Self.chain.head(2300))
        #expect(Self.held(recent) == Array(253...2300) && recent.gap == nil)
        let oldest = HeadersRequest(from: .hash(Self.chain.blocks[252].hash), limit: 1)
        #expect(recent.response(to: .getBlockHeaders(requestID: 1, oldest)) == nil)
    }

    @Test("stays within its size limit") func size() throws {
        var chain = TestChain(length: 0)
        for number in 1...30 as ClosedRange<UInt64> {
            var header = Header()
            (header.number, header.parentHash) = (number, chain.tip.hash)
            header.extraData = [UInt8](repeating: 1, count: 100_000)
            chain.blocks.append(Block(header: header, body: BlockBody()))
        }
        var recent = RecentHeaders(head: chain.head(29).id)
        try Self.ask(0, &recent, try Self.server(of: chain))
        #expect(Self.held(recent) == Array(10...29))
        recent.follow(chain.head(30))
        #expect(Self.held(recent) == Array(11...30))
    }

    @Test("is cleared by a reorg, and ignores headers that a job read before it") func reorganization() throws {
        let server = try Self.server(of: Self.chain)
        let branch = Self.chain.branch(after: 2390, length: 11, salt: 1)
        for head in [branch.head(2401), branch.head(2400), Self.chain.head(2395)] {
            var recent = RecentHeaders(head: Self.chain.head(2400).id)
            try Self.ask(2398, &recent, server)
            let late = try #require(try recent.gap?.read(for: Self.request(2380), from: server))
            recent.follow(head)
            recent.add(late)
            #expect(Self.held(recent).isEmpty)
        }
    }
}
