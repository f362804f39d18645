import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingTopics
import Testing

@testable import StarlingGossip

@Suite("Peers that pull: pushed to while a block is new, told of it afterwards")
struct BlockPullTests {
    let peers = (1...12).map { makePeer(UInt64($0)) }
    let block = makeBlock(1)

    /// A node whose peers have these round trips in milliseconds, ascending. The first eight are in its mesh.
    ///
    /// - Parameters:
    ///   - earlier: the numbers of peers that respond to a probe, but send none.
    ///   - large: the size from which on blocks are pulled.
    func rounds(_ roundTrips: [Int], earlier: Set<UInt64> = [], large: Int = 0) -> BlockRounds {
        var limits = TopicLimits()
        limits.dontWantBytes = large
        var rounds = BlockRounds(mesh: limits)
        for (peer, roundTrip) in zip(peers, roundTrips) {
            rounds.join(peer)
            let id = probe(&rounds)
            rounds.wait(.milliseconds(roundTrip))
            rounds.receive(.blocks(requestID: id ?? 0, EncodedList([GossipBlock]())), from: peer)
            if !earlier.contains(peer.connection.rawValue) { rounds.receive(.getBlocks(requestID: 1, []), from: peer) }
            #expect(!rounds.words().contains { $0.contains("!") })
        }
        return rounds
    }

    func probe(_ rounds: inout BlockRounds) -> UInt64? {
        for case .send(_, let outbound) in rounds.take() {
            if case .getBlocks(let id, [])? = outbound.blocks { return id }
        }
        return nil
    }

    func compact(_ block: Block) -> BlocksMessage { .compactBlock(CompactBlock(block, totalDifficulty: 9, nonce: 1)) }

    func hashes(_ block: Block) -> BlocksMessage { .newBlockHashes([BlockID(number: block.number, hash: block.hash)]) }

    func ids(_ block: Block) -> [TopicMessageID] { [TopicMessageID(prefixOf: block.hash)] }

    /// The peers that get a kind of message, in order.
    func receivers(of kind: String, in words: [String]) -> [Int] {
        words.filter { $0.contains(": \(kind)") }.compactMap { Int($0.prefix { $0 != ":" }) }
    }

    /// What the node sends once a block from the first peer is checked, which `holders` say they have.
    func relay(_ rounds: inout BlockRounds, holders: [Int]) -> (pushed: [Int], told: [Int]) {
        rounds.receive(compact(block), from: peers[0])
        for holder in holders { rounds.receive(.dontWant(ids(block)), from: peers[holder - 1]) }
        let before = rounds.words()
        #expect(receivers(of: "compact", in: before) + receivers(of: "hashes", in: before) == [], "not checked yet")
        rounds.call { $0.verified(block.hash, &$1) }
        let words = rounds.words()
        return (receivers(of: "compact", in: words), receivers(of: "hashes", in: words))
    }

    @Test func aNewBlockGoesToAllNearestFirst() {
        var rounds = rounds([5, 6, 90, 80, 70, 60, 50, 40, 30, 20, 10, 8])
        let sent = relay(&rounds, holders: [2])
        #expect(sent.pushed == Array((3...12).reversed()))
        #expect(sent.told == [2], "what it has may be false")
    }

    @Test func aSmallBlockGoesToTheMesh() {
        var rounds = rounds(Array(1...12), large: TopicLimits().dontWantBytes)
        rounds.receive(compact(block), from: peers[0])
        rounds.call { $0.verified(block.hash, &$1) }
        let words = rounds.words()
        #expect(
            receivers(of: "compact", in: words) == Array(2...8)
                && words.allSatisfy { !$0.contains(": ") || $0.contains(": compact") })
    }

    @Test func aBlockThatManyHaveIsOnlyAnnouncedExceptToEarlierReleases() {
        var rounds = rounds(Array(1...12), earlier: [7, 11])
        let sent = relay(&rounds, holders: [2, 3])
        #expect(sent.pushed == [7], "it is in the mesh, 11 is not")
        #expect(sent.told == [2, 3, 4, 5, 6, 8, 9, 10, 12])
        rounds.receive(.want(ids(block)), from: peers[3])
        #expect(rounds.words() == ["4: compact 1 of 0, 0 given"])
    }

    @Test func aRegionThatHasTheBlockIsOnlyTold() {
        var rounds = rounds([140, 5, 150, 250])
        let sent = relay(&rounds, holders: [])
        #expect(sent.pushed == [2, 4] && sent.told == [3])
    }

    @Test func afterABrokenPromiseTheMeshGetsEveryBlock() {
        var rounds = rounds(Array(1...12))
        rounds.receive(hashes(makeBlock(2)), from: peers[11])
        rounds.wait(.seconds(1))
        #expect(rounds.words() == ["12: want 1"], "a promise lasts for a second at least")
        rounds.wait(.milliseconds(150))
        #expect(rounds.words() == ["12! brokenPromise"])
        #expect(relay(&rounds, holders: [2, 3]).pushed == [4, 5, 6, 7, 8])
        rounds.receive(hashes(makeBlock(3)), from: peers[11])
        #expect(rounds.words().isEmpty, "it isn't asked at once any more")
    }

    @Test func anAnnouncerIsAskedAtOnceAndThenOnlyAMuchNearerOne() {
        var rounds = rounds([200, 150, 10, 8, 1], earlier: [5])
        for peer in peers.prefix(5) { rounds.receive(hashes(block), from: peer) }
        #expect(rounds.words() == ["1: want 1", "3: want 1"])
        rounds.receive(compact(block), from: peers[2])
        rounds.wait(.seconds(5))
        #expect(rounds.words() == ["block 1 td 9 from 3"])
    }

    @Test func arrivalsAreToldButNotAFloodOfThem() {
        var rounds = rounds([5, 5, 5], earlier: [3])
        for extra in 0..<40 { rounds.receive(compact(makeBlock(1, extra: UInt8(extra))), from: peers[0]) }
        #expect(receivers(of: "dontWant", in: rounds.words()) == [Int](repeating: 2, count: 16))
    }

    @Test("a false copy that came first doesn't keep an announced block away", arguments: [false, true])
    func falseCopy(isBodyWrong: Bool) {
        var rounds = rounds([5, 5, 5])
        rounds.receive(compact(block), from: peers[0])
        rounds.receive(hashes(block), from: peers[1])
        rounds.call { gossip, node in
            if isBodyWrong {
                gossip.bodyMismatched(block.hash, &node)
            } else {
                gossip.forget(block.hash, isForGood: false, &node)
            }
        }
        _ = rounds.words()
        rounds.wait(.milliseconds(150))
        rounds.receive(hashes(block), from: peers[2])
        #expect(rounds.words() == ["2: want 1", "3: want 1"])
        rounds.receive(compact(block), from: peers[1])
        #expect(rounds.words() == ["block 1 td 9 from 2"])
    }

    @Test func madeUpAnnouncementsLeaveRoomForThoseOfOthers() {
        var rounds = rounds([5, 5])
        var random = NodeRandom(seed: 1)
        for _ in 0..<4 {
            let blocks = (0..<256).map { _ in BlockID(number: 1, hash: Hash32(random.bytes(32)) ?? .zero) }
            rounds.receive(.newBlockHashes(blocks), from: peers[0])
        }
        _ = rounds.words()
        rounds.receive(hashes(block), from: peers[1])
        #expect(rounds.words() == ["2: want 1"])
    }

    @Test func anAnnouncedBlockIsDeliveredEvenIfItFailsInExecution() {
        var rounds = rounds([5, 5, 5, 5])
        #expect(relay(&rounds, holders: [2, 3]).told.contains(4))
        rounds.call { $0.blockRejected(block.hash, offence: nil, from: peers[0], &$1) }
        rounds.receive(.want(ids(block)), from: peers[3])
        #expect(rounds.words() == ["4: compact 1 of 0, 0 given"])
    }

    @Test func rejectedBlocksDisplaceNoOthers() {
        var held = HeldBlocks(maxCount: 2, maxBytes: .max)
        let blocks = (1...3).map { makeBlock($0) }
        for block in blocks {
            held.insert(GossipBlock(block: block, totalDifficulty: 1), from: [])
            if block.number == 2 { held.setRejected(block.hash) }
        }
        #expect(held.blocks(from: 0).map(\.number) == [1, 3])
    }

    @Test func probesAreRareAndCannotBeAnsweredInAdvance() throws {
        var (probe, random) = (RoundTripProbe(), NodeRandom(seed: 1))
        var seconds: [Int] = []
        for second in 0..<500 {
            let now = Instant.start + .seconds(second)
            guard let id = probe.begin(now: now, random: &random) else { continue }
            seconds.append(second)
            let ends = [id &+ 1, id, id].map { probe.end($0, now: now + .milliseconds(7)) }
            #expect(ends == [nil, .milliseconds(7), nil])
        }
        #expect(seconds == [0, 60, 180, 420])
    }
}
