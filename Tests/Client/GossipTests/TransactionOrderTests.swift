import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

extension ChainPosition {
    static func block(_ number: UInt64) -> ChainPosition {
        ChainPosition(hash: makeBlock(number).hash, number: number, totalDifficulty: nil)
    }
}

extension Wallet {
    /// A transaction that is too large to be pushed.
    func large(_ nonce: UInt64) -> Transaction {
        transfer(nonce, gas: 200_000, data: [UInt8](repeating: 0, count: 6_000))
    }
}

@Suite("The order and pace in which a peer gets transactions") struct TransactionOrderTests {
    let wallet = Wallet(1)
    let peer = makePeer(1)

    @Test func nothingIsPushedAheadOfAnAnnouncedNonce() {
        var rounds = GossipRounds()
        rounds.join([peer])
        let transactions = [wallet.transfer(0), wallet.large(1), wallet.transfer(2), wallet.large(3)]
        rounds.add(wallet, transactions)
        rounds.add(Wallet(2), [Wallet(2).transfer(0)])
        rounds.wait(.seconds(1))
        let sent = rounds.actions()
        #expect(sent.transactions[1] == [transactions[0].hash, Wallet(2).transfer(0).hash])
        #expect(sent.announced[1] == transactions[1...].map(\.hash))
    }

    @Test func pushesResumeWhenThePeerHasFetchedTheLargeOne() {
        var rounds = GossipRounds()
        rounds.join([peer])
        rounds.add(wallet, [wallet.large(0), wallet.transfer(1)])
        rounds.wait(.milliseconds(500))
        _ = rounds.actions()
        rounds.receive(.getPooledTransactions(requestID: 1, [wallet.large(0).hash]), from: peer)
        rounds.add(wallet, [wallet.transfer(2)])
        rounds.wait(.seconds(1))
        let sent = rounds.actions()
        #expect(sent.transactions[1] == [wallet.transfer(1).hash, wallet.transfer(2).hash] && sent.announced.isEmpty)
    }

    @Test func aNewPeerLearnsTheWholePoolInNonceOrderAndPaced() {
        var rounds = GossipRounds()
        let wallets = [wallet, Wallet(2)]
        var chains = wallets.map { wallet in (0..<2_200).map { wallet.transfer($0) } }
        for (wallet, chain) in zip(wallets, chains) { rounds.add(wallet, chain) }
        rounds.join([peer])
        var announced = rounds.actions().announced[1] ?? []
        #expect(announced.count == 1_024)
        // It arrives while the pass is under way, and must not overtake its predecessors.
        chains[1].append(wallets[1].transfer(2_200))
        rounds.add(wallets[1], chains[1].suffix(1))
        rounds.wait(.seconds(2))
        let later = rounds.actions()
        announced += later.announced[1] ?? []
        #expect(later.transactions.isEmpty && announced == chains.joined().map(\.hash))
    }

    @Test func aPeerThatDoesNotReadGetsEverythingLaterEvenIfItsQueueOverflows() {
        var limits = TransactionGossipLimits()
        limits.queuePerPeer = 10
        var rounds = GossipRounds(limits: limits)
        rounds.join([peer])
        rounds.gossip.egress.congested = [peer.connection]
        let transactions = (0..<30).map { wallet.transfer($0) }
        rounds.add(wallet, transactions)
        rounds.wait(.seconds(5))
        #expect(rounds.actions().messages == 0)
        rounds.gossip.egress.congested = []
        rounds.wait(.seconds(1))
        let sent = rounds.actions()
        #expect((sent.transactions[1] ?? []) + (sent.announced[1] ?? []) == transactions.map(\.hash))
    }

    @Test func nothingIsOfferedWhileTheNodeIsBehindThePeer() {
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(5), period: 1_000, now: rounds.now)
        rounds.add(wallet, [wallet.transfer(0)])
        rounds.gossip.peerJoined(peer, head: .block(9), pool: rounds.pool, now: rounds.now)
        rounds.add(Wallet(2), [Wallet(2).transfer(0)])
        rounds.wait(.seconds(30))
        #expect(rounds.actions().messages == 0)
        rounds.newBlock(9)
        rounds.wait(.seconds(1))
        let sent = rounds.actions()
        let offered = (sent.announced[1] ?? []) + (sent.transactions[1] ?? [])
        #expect(Set(offered) == [wallet.transfer(0).hash, Wallet(2).transfer(0).hash])
    }

    @Test(arguments: [false, true]) func aClaimAloneHoldsTransactionsBackForAMinute(isSyncing: Bool) {
        var rounds = GossipRounds()
        rounds.gossip.follow(.block(5), period: 1_000, now: rounds.now)
        rounds.gossip.isAccepting = !isSyncing
        rounds.add(wallet, [wallet.transfer(0)])
        rounds.gossip.peerJoined(peer, head: .block(900), pool: rounds.pool, now: rounds.now)
        rounds.wait(.seconds(61))
        #expect(rounds.actions().messages == (isSyncing ? 0 : 1))
    }
}
