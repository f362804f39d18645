import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Testing

/// Whole nodes that download a chain which they can't check, from peers of all kinds; and what they keep of it.
@Suite("Following a chain among liars, and keeping a part of it")
struct FollowingPeersTests {
    /// Changes the middle header and body of each response.
    private struct Spoiling: Behaviour {
        mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
            switch outgoing.eth {
            case .blockHeaders(let id, let list)?:
                guard var headers = try? list.decoded(), !headers.isEmpty else { return [outgoing.message] }
                headers[headers.count / 2].extraData = [66]
                return [outgoing.replaced(by: EthMessage.blockHeaders(requestID: id, EncodedList(headers)))]
            case .blockBodies(let id, let list)?:
                guard var bodies = try? list.decoded(), !bodies.isEmpty else { return [outgoing.message] }
                bodies[bodies.count / 2].withdrawals = []
                return [outgoing.replaced(by: EthMessage.blockBodies(requestID: id, EncodedList(bodies)))]
            default: return [outgoing.message]
            }
        }
    }

    /// Answers no request.
    private struct Stalling: Behaviour {
        mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
            switch outgoing.eth {
            case .blockHeaders?, .blockBodies?, .receipts?: []
            default: [outgoing.message]
            }
        }
    }

    /// Another store with the same chain.
    private func copy(_ chain: ChainStore) throws -> ChainStore {
        let other = ChainStore(MemoryStore())
        for column in ChainStore.columns {
            var batch = WriteBatch()
            try chain.store.scan(column) { key, value in
                batch.put(column, key, value)
                return true
            }
            try other.store.write(batch, durable: false)
        }
        return other
    }

    @Test("a slow, a stalling and a lying peer, and a restart in the middle")
    func peersOfAllKinds() throws {
        let truth = try FollowTests.store(1_500, hasTransactions: true)
        let chain = FollowTests.Chain()
        for _ in 0..<5 { try chain.add(.nobody, try copy(truth)) }
        let nodes = chain.simulation.nodes
        chain.simulation.setBehaviour(Spoiling(), of: nodes[1])
        chain.simulation.setBehaviour(Stalling(), of: nodes[2])
        chain.simulation.setLink(of: nodes[3], upload: 50_000, download: 50_000)
        // The liar is the fastest, so it is asked.
        for honest in [nodes[0], nodes[4]] { chain.simulation.setLink(of: honest, upload: 500_000, download: 500_000) }
        let trusted = try #require(try truth.head()).hash
        let node = try chain.add(.block(trusted), try FollowTests.store(0))
        let isHalfway = chain.simulation.run(until: { _ in node.chain.status.head.number > 500 }, limit: .seconds(60))
        #expect(isHalfway)
        chain.simulation.crash(node)
        chain.simulation.run(for: .seconds(1))
        try chain.simulation.restart(node)
        let isDone = chain.simulation.run(until: { _ in node.chain.status.head.hash == trusted }, limit: .seconds(60))
        #expect(isDone)
        let store = node.chain.chainStore
        for number in stride(from: UInt64(1), through: 1_500, by: 199) {
            let hash = try #require(try truth.canonicalHash(number))
            #expect(try store.canonicalHash(number) == hash && store.block(hash) == truth.block(hash))
        }
        let blamed = node.events.compactMap { event -> Int? in
            guard case .offence(let peer, .invalidResponse) = event else { return nil }
            return nodes.first { $0.configuration.key.publicKey.nodeID == peer.id }?.index
        }
        #expect(Set(blamed) == [1], "the liar is named, and nobody else")
    }

    @Test("with headers only, no body is fetched, and the served range says so")
    func headersOnly() throws {
        let truth = try FollowTests.store(600, hasTransactions: true)
        let chain = FollowTests.Chain()
        try chain.add(.nobody, truth)
        let trusted = try #require(try truth.head()).hash
        let node = try chain.add(.block(trusted), try FollowTests.store(0)) { $0.sync = .headers }
        chain.simulation.run(for: .seconds(20))
        #expect(node.chain.status.head.hash == trusted)
        #expect(try node.chain.chainStore.header(number: 300) != nil && node.chain.chainStore.body(trusted) == nil)
        #expect(node.chain.servedRange == BlockRange(earliest: 600, latest: 600, latestHash: trusted))
        // With bodies from now on: the chain doesn't wait for them, and they come.
        chain.simulation.crash(node)
        let full = try chain.add(.block(trusted), node.chain.chainStore)
        #expect(full.chain.servedRange.earliest == 600)
        chain.simulation.run(for: .seconds(30))
        #expect(try full.chain.chainStore.body(trusted) != nil && full.chain.servedRange.earliest == 0)
    }

    @Test("only the newest blocks keep their bodies")
    func history() throws {
        let truth = try FollowTests.store(500, hasTransactions: true)
        let chain = FollowTests.Chain()
        try chain.add(.nobody, truth)
        let trusted = try #require(try truth.head()).hash
        let node = try chain.add(.block(trusted), try FollowTests.store(0)) { $0.history = 200 }
        chain.simulation.run(for: .seconds(20))
        let store = node.chain.chainStore
        #expect(node.chain.status.head.hash == trusted && node.chain.servedRange.earliest == 301)
        for (number, isKept) in [(300, false), (301, true), (500, true)] as [(UInt64, Bool)] {
            let hash = try #require(try store.canonicalHash(number))
            #expect(try (store.body(hash) != nil) == isKept, "\(number)")
        }
        #expect(try store.historyStart() == 301)
    }

    @Test("a peer isn't asked for bodies that it has dropped, and isn't blamed for them")
    func prunedPeer() throws {
        let truth = try FollowTests.store(600, hasTransactions: true)
        let pruned = try copy(truth)
        #expect(try pruned.dropHistory(below: 401, limit: 1_000) == 401)
        let chain = FollowTests.Chain()
        let first = try chain.add(.nobody, pruned)
        #expect(first.chain.servedRange.earliest == 401)
        let trusted = try #require(try truth.head()).hash
        let node = try chain.add(.block(trusted), try FollowTests.store(0))
        chain.simulation.run(for: .seconds(30))
        #expect(node.chain.status.head.hash == trusted && node.core.status.peerCount == 1)
        #expect(node.chain.servedRange.earliest == 401 && node.chain.snapshot.bodies == nil)
        #expect(try node.chain.chainStore.body(number: 600, hash: trusted) != nil, "what it has is here")
        #expect(!node.events.contains { if case .offence = $0 { true } else { false } })
        try chain.add(.nobody, truth)
        let isDone = chain.simulation.run(until: { _ in node.chain.servedRange.earliest == 0 }, limit: .seconds(90))
        #expect(isDone)
    }
}
