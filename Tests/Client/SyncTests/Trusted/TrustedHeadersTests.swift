import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("The chain that leads to a trusted block")
struct TrustedHeadersTests {
    private static let chain = TestChain(length: 1_200)
    private let now = Instant(unixSeconds: 1_000)
    private let peers = (1...2).map { Peer.numbered($0) }

    /// A store with the blocks up to a number.
    private func store(_ chain: TestChain = chain, upTo number: Int = 0) throws -> ChainStore {
        let store = ChainStore(MemoryStore())
        var batch = WriteBatch()
        for block in chain.blocks[...number] {
            batch.put(header: block.header, hash: block.hash, totalDifficulty: 1)
            batch.put(body: block.body, number: block.number, hash: block.hash)
            batch.putCanonical(block)
        }
        batch.putHead(chain.blocks[number].hash)
        try store.store.write(batch, durable: false)
        return store
    }

    /// Answers requests from `served`, and runs tasks, until nothing is left to do.
    ///
    /// - Parameter change: modifies the headers that a peer sends.
    private func runUntilIdle(
        _ downloader: inout Standalone<TrustedHeaders>, _ store: ChainStore, serving served: ChainStore,
        _ change: (Peer, [Header]) -> [Header] = { $1 }
    ) throws -> [TrustedHeaders.Action] {
        var others: [TrustedHeaders.Action] = []
        for _ in 0..<100 {
            let actions = downloader.takeActions()
            guard !actions.isEmpty else { return others }
            for action in actions {
                switch action {
                case .send(.getBlockHeaders(let id, let request), let peer):
                    let headers = try ChainServer(served).headers(request).decoded()
                    downloader.headersReceived(
                        EncodedList(change(peer, headers)), requestID: id, from: peer, now: now)
                case .run(let task): downloader.taskCompleted(task.run(on: store), now: now)
                case .credit: break
                case .report(.invalidResponse, let peer):
                    others.append(action)
                    // It has enough points for a ban.
                    downloader.peerLeft(peer, now: now)
                default: others.append(action)
                }
            }
        }
        Issue.record("it doesn't end")
        return others
    }

    private func downloader(followsPeers: Bool = false, peers count: Int = 1) -> Standalone<TrustedHeaders> {
        var downloader = Standalone(
            TrustedHeaders(TrustedChain(), followsPeers: followsPeers, random: NodeRandom(seed: 1)))
        for peer in peers.prefix(count) { downloader.peerJoined(peer, latest: 1_200, now: now) }
        return downloader
    }

    @Test func theHashesBelowATrustedBlockAreStored() throws {
        let (store, served) = (try store(upTo: 100), try store(upTo: 1_200))
        var downloader = downloader()
        downloader.trust(Self.chain.blocks[1_100].hash, now: now)
        let actions = try runUntilIdle(&downloader, store, serving: served)
        guard case .found(let head, 101)? = actions.last else { return #expect(Bool(false), "\(actions)") }
        #expect(head.number == 1_100 && downloader.chain.head == head && downloader.chain.unfinished == nil)
        for number in 101...1_100 {
            let block = Self.chain.blocks[number]
            #expect(try store.trustedHash(block.number) == block.hash)
            #expect(try store.header(number: block.number, hash: block.hash) == block.header)
        }
        #expect(try store.trustedHash(1_101) == nil && store.trustedChain() == downloader.chain)
        // A later block costs the headers between the two.
        downloader.trust(Self.chain.tip.hash, now: now)
        _ = try runUntilIdle(&downloader, store, serving: served)
        #expect(downloader.chain.head?.number == 1_200)
    }

    @Test("downloads the headers of another branch down to the fork point")
    func otherBranch() throws {
        let other = Self.chain.branch(after: 50, length: 30, salt: 1)
        let store = try store(other, upTo: 80)
        var downloader = downloader()
        downloader.trust(Self.chain.blocks[70].hash, now: now)
        let actions = try runUntilIdle(&downloader, store, serving: try self.store(upTo: 1_200))
        guard case .found(_, let changed)? = actions.last else { return #expect(Bool(false), "\(actions)") }
        #expect(changed == 51 && downloader.chain.joined?.numbers == 51..<71)
    }

    @Test("penalizes invalid headers, and retries with other peers")
    func liars() throws {
        let hostile: [(Header) -> Header] = [
            {
                var header = $0; header.extraData = [9]; return header
            },
            // The next block number would overflow.
            {
                var header = $0; header.number = .max; return header
            },
        ]
        for change in hostile {
            for position in [0, 7] {
                let store = try store(upTo: 100)
                var downloader = downloader(peers: 2)
                downloader.trust(Self.chain.tip.hash, now: now)
                var liar: Peer?
                let actions = try runUntilIdle(&downloader, store, serving: try self.store(upTo: 1_200)) {
                    peer, headers in
                    liar = liar ?? peer
                    guard peer == liar, headers.count > position else { return headers }
                    var headers = headers
                    headers[position] = change(headers[position])
                    return headers
                }
                let blamed = actions.compactMap { action -> Peer? in
                    if case .report(.invalidResponse, let peer) = action { peer } else { nil }
                }
                #expect(blamed == [try #require(liar)])
                #expect(downloader.chain.head?.number == 1_200, "the other peer has the headers")
            }
        }
    }

    @Test func aPeerMayContinueOnItsCanonicalChainAfterTheRequestedHash() throws {
        let canonical = Self.chain.branch(after: 105, length: 10, salt: 1)
        var downloader = downloader()
        downloader.trust(Self.chain.blocks[110].hash, now: now)
        let actions = try runUntilIdle(&downloader, try store(upTo: 100), serving: try store(upTo: 110)) { _, headers in
            headers.prefix(1) + headers.dropFirst().map { canonical.blocks[Int($0.number)].header }
        }
        #expect(!actions.contains { if case .report(.invalidResponse, _) = $0 { true } else { false } })
        #expect(downloader.chain.joined?.numbers == 101..<111)
    }

    @Test func aBlockOfAnotherGenesisIsRefused() throws {
        var other = Self.chain
        var header = Self.chain.blocks[0].header
        header.extraData = [7]
        other.blocks[0] = Block(header: header, body: BlockBody())
        let store = try store(other)
        var downloader = downloader()
        downloader.trust(Self.chain.blocks[5].hash, now: now)
        let actions = try runUntilIdle(&downloader, store, serving: try self.store(upTo: 1_200))
        guard case .failed(let why)? = actions.last else { return #expect(Bool(false), "\(actions)") }
        #expect(why.contains("different genesis") && downloader.chain.unfinished == nil)
    }

    @Test("the operator's block stays wanted until a peer has it")
    func trustedBlockStaysWanted() throws {
        let store = try store()
        var downloader = downloader(peers: 0)
        downloader.trust(Self.chain.blocks[70].hash, now: now)
        downloader.deadlineReached(now: now + .seconds(3_600))
        downloader.peerJoined(peers[0], latest: 1_200, now: now + .seconds(3_600))
        _ = try runUntilIdle(&downloader, store, serving: try self.store(upTo: 1_200))
        #expect(downloader.chain.head?.number == 70)
    }

    @Test("resumes after the disk was full")
    func fullDisk() throws {
        let (store, served) = (try store(upTo: 100), try store(upTo: 1_200))
        var downloader = downloader()
        downloader.trust(Self.chain.tip.hash, now: now)
        let actions = try runUntilIdle(&downloader, ChainStore(FullStore(store.store)), serving: served)
        guard case .failed(let why)? = actions.last else { return #expect(Bool(false), "\(actions)") }
        #expect(why.contains("the disk is full") && downloader.chain == TrustedChain())
        downloader.deadlineReached(now: try #require(downloader.deadline))
        _ = try runUntilIdle(&downloader, store, serving: served)
        #expect(downloader.chain.head?.number == 1_200)
    }

    @Test func aPollNeedsAMajority() {
        let (a, b, c) = (Hash32(filledWith: 1), Hash32(filledWith: 2), Hash32(filledWith: 3))
        func result(_ answers: [[Hash32]]) -> Hash32? {
            var poll = HeadPoll()
            poll.begin(asking: answers.count, now: now)
            return answers.compactMap { poll.add($0, round: 1) }.last
        }
        #expect(result([[a, b, c], [a, b], [a, b, .zero]]) == b)
        #expect(result([[a, b], [a, c]]) == nil && result([[a], [a], [a]]) == nil)
        #expect(result([[a, b], [], []]) == nil && result([[a, b]]) == b)
    }

    @Test func aPollThatOnePeerNeverAnswersStillHasAResult() {
        let hashes = [Hash32(filledWith: 1), Hash32(filledWith: 2)]
        var poll = HeadPoll()
        poll.begin(asking: 3, now: now)
        #expect(poll.add(hashes, round: 1) == nil)
        #expect(poll.unfinishedWinner == nil)
        #expect(poll.add(hashes, round: 1) == nil)
        #expect(poll.unfinishedWinner == hashes[1])
    }
}
