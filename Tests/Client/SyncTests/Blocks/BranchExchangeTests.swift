import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("Downloads of side branches") struct BranchExchangeTests {
    /// Peer 1 announces 16 unknown tips first, and peer 2 relays a block before each turn.
    @Test func theEngineAndEachAnnouncerGetTheirTurn() throws {
        let bench = try Bench(TestChain(length: 8), upTo: 1)
        var host = CapabilityHost(
            BranchExchange(bench.store, head: bench.chain.head(1), finalized: 0, isAnnouncing: true, timeoutScale: 1))
        func with(_ body: (inout BranchExchange, inout BranchExchange.Context) -> Void) {
            var context = HostContext<BranchExchange.Event>(now: bench.now, random: NodeRandom(seed: 1))
            host.withContext(&context, body)
        }
        func hash(_ number: UInt64) -> Hash32 { UInt256(number).bigEndian }
        for (peer, numbers) in [(Peer.numbered(1), UInt64(1)...16), (.numbered(2), 20...20)] {
            _ = bench.join(peer, at: 1)
            with { $0.peerJoined(peer, &$1) }
            with { $0.received(TipsMessage(numbers.map { BlockID(number: 1, hash: hash($0)) }), from: peer, &$1) }
            _ = bench.wait(.seconds(1))
        }
        with { $0.fetch(hash(30), replies: true, &$1) }
        var requested: [Hash32] = []
        for number in 2...5 {
            _ = bench.announce(.numbered(2), number)
            _ = bench.localHead(number)
            with { bench.download(for: &$0, &$1) }
            _ = bench.wait(.seconds(1))
            let (id, message, peer) = try #require(bench.requests.last)
            if case .getBlockHeaders(_, let request) = message, case .hash(let start) = request.start {
                requested.append(start)
            }
            #expect(bench.headers([], id: id, from: peer) + bench.work() == ["decode 0 headers"])
        }
        #expect(requested == [30, 1, 30, 20].map(hash))
    }

    @Test func aSlowPeerIsAskedLast() throws {
        let bench = try Bench(TestChain(length: 2), upTo: 1)
        var host = CapabilityHost(
            BranchExchange(bench.store, head: bench.chain.head(1), finalized: 0, isAnnouncing: false, timeoutScale: 1))
        let (slow, fast) = (Peer.numbered(1), Peer.numbered(2))
        _ = bench.join(slow, at: 1) + bench.join(fast, at: 1)
        let asked = try (0..<4).map { _ in
            var context = HostContext<BranchExchange.Event>(now: bench.now, random: NodeRandom(seed: 1))
            host.withContext(&context) {
                $0.fetch(.zero, replies: false, &$1)
                bench.download(for: &$0, &$1)
            }
            _ = bench.wait(.milliseconds(10))
            let (id, _, peer) = try #require(bench.requests.last)
            if peer == slow { _ = bench.wait(.seconds(1)) }
            _ = bench.headers([], id: id, from: peer) + bench.work() + bench.wait(.seconds(1))
            return peer
        }
        #expect(asked == [slow, fast, fast, slow])
    }

    /// One validator names 300 unknown blocks, after another has named one, and before the head is fetched.
    @Test(arguments: [false, true]) func oneValidatorsHashesDisplaceOnlyEachOther(shareARelay: Bool) throws {
        let bench = try Bench(TestChain(length: 2), upTo: 1)
        let head = bench.chain.head(1)
        var host = CapabilityHost(
            BranchExchange(bench.store, head: head, finalized: 0, isAnnouncing: false, timeoutScale: 1))
        var results: [Hash32: Bool] = [:]
        func with(_ body: (inout BranchExchange, inout BranchExchange.Context) -> Void) {
            var context = HostContext<BranchExchange.Event>(now: bench.now, random: NodeRandom(seed: 1))
            host.withContext(&context, body)
            for case .run(let job) in context.effects {
                job.work()
                host.take(.jobCompleted(ticket: job.ticket), &context)
            }
            for case .event(.fetched(let hash, let isStored)) in context.effects { results[hash] = isStored }
        }
        func hash(_ number: Int) -> Hash32 { UInt256(UInt64(number)).bigEndian }
        let (faulty, honest) = (Peer.numbered(1), Peer.numbered(2))
        _ = bench.join(faulty, at: 1) + bench.join(honest, at: 1)
        with { exchange, node in
            exchange.fetch(hash(0), from: honest.id, replies: true, &node)
            let (relay, author): (Peer, Address?) = shareARelay ? (honest, .zero) : (faulty, nil)
            for number in 1...300 {
                exchange.fetch(hash(number), from: relay.id, namedBy: author, replies: true, &node)
            }
            exchange.fetch(head.hash, from: faulty.id, replies: true, &node)
            exchange.deadlineReached(&node)
        }
        #expect(results.removeValue(forKey: head.hash) == true)
        #expect(results == Dictionary(uniqueKeysWithValues: (1...45).map { (hash($0), false) }))

        with { bench.download(for: &$0, &$1) }
        _ = bench.wait(.milliseconds(10))
        let (_, message, peer) = try #require(bench.requests.last)
        guard case .getBlockHeaders(_, let request) = message else {
            Issue.record("no headers were requested")
            return
        }
        #expect(peer == honest && request.start == .hash(hash(0)))

        results = [:]
        with { $0.cancelFetch(hash(0), &$1) }
        #expect(results == [hash(0): false])
    }
}
