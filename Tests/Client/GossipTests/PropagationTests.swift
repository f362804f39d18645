import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("Transactions spread almost as fast as the links allow") struct PropagationTests {
    /// 24 nodes with six peers on average, links of 10 to 60 ms, and ten transactions a second.
    @Test(arguments: [false, true], [1, 2] as [UInt64]) func toAllNodes(isLarge: Bool, seed: UInt64) throws {
        let network = GossipNetwork(
            dials: Array(repeating: 3, count: 24), listeners: 24, limits: TransactionGossipLimits(), hasShortIDs: true,
            seed: seed,
            maxLatency: .milliseconds(60))
        var random = NodeRandom(seed: seed)
        var time = Duration.zero
        var shortest: [Duration] = []
        for sender in 0..<21 {
            let wallet = Wallet(UInt64(sender))
            let origin = Int.random(in: 0..<24, using: &random)
            time += random.duration(below: .milliseconds(200))
            network.submit(isLarge ? wallet.large(0) : wallet.transfer(0), by: wallet, at: origin, after: time)
            shortest.append(try #require(network.shortestTime(from: origin)))
        }
        network.run()
        try #require(network.delays.values.map(\.count) == Array(repeating: 24, count: 21))
        let times = network.delays.values.compactMap(\.last).sorted()
        #expect(times[10] <= shortest.sorted()[10] * (isLarge ? 4.5 : 2))
        if isLarge { #expect(network.copyCount == 21 * 23) }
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

    @Test mutating func aPeerThatLacksWhatItAnnouncesIsNotAskedEarly() throws {
        let junk = (0..<65).map { TransactionAnnouncements.Entry(type: 2, size: 200, hash: wallet.transfer($0).hash) }
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(junk)), from: peers[0])
        let id = try #require(rounds.actions().requests.first).id
        rounds.receive(.pooledTransactions(requestID: id, EncodedList([])), from: peers[0])
        for peer in peers[..<2] { announce(wallet.large(99), by: peer) }
        #expect(rounds.actions().requests.map(\.peer) == [2])
    }

    @Test mutating func aLargeTransactionStaysBehindTheSmallOneBeforeIt() {
        for nonce in 0..<4 as Range<UInt64> { _ = offer(nonce, isPushed: true) }
        let entries = [wallet.transfer(4), wallet.large(5)].map { TransactionAnnouncements.Entry($0) }
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(entries)), from: peers[2])
        rounds.wait(.milliseconds(200))
        #expect(rounds.actions().requests.map(\.hashes) == [entries.map(\.hash)])
    }

    @Test mutating func aSlowPeerIsNotAskedEarly() throws {
        announce(wallet.large(0), by: peers[0])
        let request = try #require(rounds.actions().requests.first)
        rounds.wait(.seconds(2))
        deliver(wallet.large(0), request)
        announce(wallet.large(1), by: peers[0])
        rounds.wait(.milliseconds(499))
        #expect(rounds.actions().requests.isEmpty)
        rounds.wait(.milliseconds(1))
        #expect(rounds.actions().requests.count == 1)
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
