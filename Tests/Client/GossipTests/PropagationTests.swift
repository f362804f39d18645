import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("Transactions spread almost as fast as the links allow") struct PropagationTests {
    /// 24 nodes, links of 10 to 60 ms, and ten transactions a second.
    @Test(arguments: [120, 1_500, 4_000, 10_000], [2, 3, 6]) func toAllNodes(bytes: Int, dials: Int) throws {
        let network = GossipNetwork(
            dials: Array(repeating: dials, count: 24), listeners: 24, limits: TransactionGossipLimits(),
            hasShortIDs: true,
            seed: 1, maxLatency: .milliseconds(60), knowsDistances: true)
        var random = NodeRandom(seed: 1)
        var time = Duration.zero
        var shortest: [Duration] = []
        for sender in 0..<21 {
            let wallet = Wallet(UInt64(sender))
            let origin = Int.random(in: 0..<24, using: &random)
            time += random.duration(below: .milliseconds(200))
            let transaction = wallet.transfer(0, gas: 1_000_000, data: [UInt8](repeating: 1, count: bytes - 120))
            network.submit(transaction, by: wallet, at: origin, after: time)
            shortest.append(try #require(network.shortestTime(from: origin)))
        }
        network.run()
        try #require(network.delays.values.map(\.count) == Array(repeating: 24, count: 21))
        let times = network.delays.values.compactMap(\.last).sorted().map { $0 / shortest.sorted()[10] }
        let isPushed = bytes <= EthLimits.maxBroadcastTransactionBytes
        #expect(times[10] <= (isPushed ? 2 : 4.5))
        #expect(isPushed ? times[19] <= 3 : network.copyCount == 21 * 23)
    }

    private func pushes(of count: Int, bytes: Int, chance: (Int, Double) -> Double = { $1 }) -> [Int] {
        let choice = PushChoice(hash: SipHash(key: (1, 2)), localID: makePeer(0).id)
        let roundTrips = (1..<count).map { Duration.milliseconds($0) }
        return (0..<250).flatMap { choice.likeliest(roundTrips, of: count, topic: [$0], bytes: bytes, chance: chance) }
    }

    @Test func withoutEvidenceNearPeersGetMostPushesAndEveryPeerGetsSome() {
        let chosen = pushes(of: 9, bytes: 2_000)
        #expect(Set(chosen).count == 8 && chosen.count { $0 == 0 } == 250)
    }

    @Test func peersThatAlwaysSeemToLackTakeNeitherManyPushesNorAll() {
        let chosen = pushes(of: 16, bytes: 2_000) { index, _ in index < 10 ? 1 : 0.5 }
        #expect(Set(chosen).count > 12 && chosen.count == 250 * 6)
    }

    @Test(arguments: [(3, 120, 1.0...1), (3, 4_000, 0.6...0.72), (12, 4_000, 0.3...0.36)])
    func onlySmallTransactionsAmongFewPeersAreFlooded(count: Int, bytes: Int, share: ClosedRange<Double>) {
        #expect(share.contains(Double(pushes(of: count, bytes: bytes).count) / Double(250 * (count - 1))))
    }

    /// The second peer has everything from the first one in time, and the third one doesn't. For the fourth one, it's the reverse.
    @Test func aNodeLearnsWhoLacksTheTransactionsOfEachSource() {
        let peers = (1...4).map { makePeer(UInt64($0)) }
        var forecast = LackForecast()
        var now = Instant(nanoseconds: 0)
        let hashes = (1...22).map { Wallet($0).transfer(0).hash }
        for (index, hash) in hashes.enumerated() {
            now = now + .seconds(1)
            forecast.arrived(hash, from: peers[index % 2 * 3].connection, now: now)
            forecast.sent(hash, to: peers[1...2].map(\.connection))
            forecast.offered(hash, by: peers[1 + index % 2].connection, now: now)
        }
        func chances(_ hash: Hash32) -> [Double] {
            peers[1...2].map { (forecast.chance(that: $0.connection, lacks: hash, guess: 0.5) * 10).rounded() / 10 }
        }
        #expect(chances(hashes[20]) == [0.1, 0.9] && chances(hashes[21]) == [0.9, 0.1])
        forecast.peerLeft(peers[1].connection)
        #expect(chances(hashes[20]) == [0.5, 0.9])
    }

    @Test(arguments: [2, 4, 6]) func learningSavesTime(dials: Int) throws {
        let network = GossipNetwork(
            dials: Array(repeating: dials, count: 24), listeners: 24, limits: TransactionGossipLimits(),
            hasShortIDs: true, seed: 2, maxLatency: .milliseconds(60), knowsDistances: true)
        var shortest: [Hash32: Duration] = [:]
        for sender in 0..<72 {
            let wallet = Wallet(UInt64(sender))
            let transaction = wallet.transfer(0, gas: 1_000_000, data: [UInt8](repeating: 1, count: 3_400))
            network.submit(transaction, by: wallet, at: sender % 24, after: .milliseconds(300 * sender))
            if sender >= 48 { shortest[transaction.hash] = network.shortestTime(from: sender % 24) }
        }
        network.run()
        let times = try shortest.map { try #require(network.delays[$0.key]?.last) / $0.value }.sorted()
        #expect(times.count == 24 && times[12] < 1.3, "\(times)")
    }

    @Test func pushesCoverTheNetwork() {
        #expect([0, 1, 3, 6, 20, 50, 100].map(PushChoice.coveringCount) == [0, 1, 3, 5, 6, 7, 10])
    }
}

@Suite("The wait for a push") struct PushDelayTests {
    private let wallet = Wallet(1)
    private let peers = (1...6).map { makePeer(UInt64($0)) }
    private var rounds = GossipRounds(limits: TransactionGossipLimits())

    init() { rounds.join(peers) }

    private mutating func announce(_ transaction: Transaction, by peer: Peer) {
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([.init(transaction)])), from: peer)
    }

    private mutating func deliver(_ transaction: Transaction, _ request: (peer: UInt64, id: UInt64, hashes: [Hash32])) {
        let list = EncodedList<PooledTransaction>(encoded: [EthVersion.eth69.item(PooledTransaction(transaction))])
        rounds.receive(.pooledTransactions(requestID: request.id, list), from: peers[Int(request.peer) - 1])
    }

    /// Announces a transaction, and pushes it 100 ms later if `isPushed`. Returns whether it was requested by then.
    private mutating func offer(_ nonce: UInt64, isPushed: Bool) -> Bool {
        let transaction = wallet.transfer(nonce)
        announce(transaction, by: peers[0])
        rounds.wait(.milliseconds(100))
        let early = rounds.actions().requests
        if isPushed { rounds.receive(.transactions(EncodedList(encoded: [transaction.rlp])), from: peers[1]) }
        if early.isEmpty { rounds.wait(.milliseconds(400)) }
        for request in early + rounds.actions().requests { deliver(transaction, request) }
        return !early.isEmpty
    }

    @Test(arguments: [(100, 0, 45...50), (100, 2_000, 20...25), (60_000, 2_000, 49...50)])
    mutating func aHurryingNodeWaitsForAPartOfTheRoundTrip(roundTrip: Int, data: Int, wait: ClosedRange<Int>) {
        let arrival = Arrival(bytes: 0, duration: .zero, isPartial: false, roundTrip: .milliseconds(roundTrip))
        rounds.gossip.egress.link.record(arrival, from: peers[0].connection, now: rounds.now)
        announce(wallet.transfer(0, gas: 1_000_000, data: [UInt8](repeating: 1, count: data)), by: peers[0])
        rounds.wait(.milliseconds(wait.lowerBound))
        #expect(rounds.actions().requests.isEmpty)
        rounds.wait(.milliseconds(wait.count - 1))
        #expect(rounds.actions().requests.count == 1)
    }

    @Test mutating func followsWhatPeersDo() {
        #expect((0..<10).map { offer($0, isPushed: true) } == (0..<10).map { $0 < 4 })
        announce(wallet.large(99), by: peers[2])
        #expect(rounds.actions().requests.count == 1, "a large transaction is never pushed")
        #expect((10..<20).map { offer($0, isPushed: false) }.suffix(5).allSatisfy { $0 })
    }

    @Test(arguments: [500, 2_000]) mutating func settingTheLimitsKeepsTheFastPaths(milliseconds: Int) {
        var limits = TransactionGossipLimits()
        limits.arrivalWait = .milliseconds(milliseconds)
        limits.broadcastInterval = .milliseconds(20)
        limits.announceInterval = .milliseconds(100)
        rounds = GossipRounds(limits: limits)
        rounds.join(peers)
        announce(wallet.transfer(99), by: peers[0])
        #expect(rounds.actions().requests.count == 1, "no push has been late, so the node doesn't wait")
        for nonce in 0..<3 as Range<UInt64> {
            rounds.add(wallet, [wallet.transfer(nonce)])
            #expect(rounds.actions().messages == peers.count, "an idle node doesn't batch")
        }
    }

    @Test mutating func aSilentFirstAnnouncerCostsAtMostTheArrivalWait() {
        for nonce in 0..<2 as Range<UInt64> {
            for peer in [peers[0], peers[Int(nonce) + 1]] { announce(wallet.large(nonce), by: peer) }
            if nonce == 0 {
                #expect(rounds.actions().requests.map(\.peer) == [1])
                rounds.wait(.milliseconds(500))
            }
            #expect(rounds.actions().requests.map(\.peer) == [nonce + 2])
        }
    }

    @Test mutating func aLargeTransactionStaysBehindTheSmallOneBeforeIt() {
        for nonce in 0..<4 as Range<UInt64> { _ = offer(nonce, isPushed: true) }
        let entries = [wallet.transfer(4), wallet.large(5)].map { TransactionAnnouncements.Entry($0) }
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(entries)), from: peers[2])
        rounds.wait(.milliseconds(200))
        #expect(rounds.actions().requests.map(\.hashes) == [entries.map(\.hash)])
    }

    @Test mutating func aSlowPeerCannotLengthenItsOwnTime() throws {
        announce(wallet.large(0), by: peers[0])
        let request = try #require(rounds.actions().requests.first)
        rounds.wait(.seconds(2))
        deliver(wallet.large(0), request)
        for peer in peers[..<2] { announce(wallet.large(1), by: peer) }
        rounds.wait(.milliseconds(500))
        #expect(rounds.actions().requests.map(\.peer) == [1, 2])
    }

    @Test mutating func anIdleNodePushesAtOnceAndABusyOneToFewerPeers() {
        for sender in 1...3 as ClosedRange<UInt64> {
            rounds.add(Wallet(sender), [Wallet(sender).transfer(0)])
            let sent = rounds.actions()
            #expect(sent.transactions.count == 5)
            #expect(sent.announced.count == 1)
        }
        rounds.add(Wallet(4), (0..<50).map { Wallet(4).transfer($0) })
        #expect(rounds.actions().messages == 0)
        rounds.wait(.milliseconds(100))
        #expect(rounds.actions().transactions.count == 3)
    }
}
