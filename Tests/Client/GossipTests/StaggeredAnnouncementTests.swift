import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

struct StaggeredAnnouncementTests {
    private let wallet = Wallet(1)
    private let peers: [Peer] = (1...50).map { makePeer($0) }

    /// A node that has sent the wallet's nonce 0 a moment ago.
    private func busyNode(_ peers: [Peer]) -> GossipRounds {
        var rounds = GossipRounds()
        rounds.join(peers)
        #expect(reached(by: wallet.transfer(0), &rounds).count == peers.count, "an idle node staggers nothing")
        return rounds
    }

    /// Adds a transaction, and returns the peers that learn of it at once. Then 100 ms pass.
    private func reached(by transaction: Transaction, _ rounds: inout GossipRounds) -> Set<UInt64> {
        rounds.add(wallet, [transaction])
        let sent = rounds.actions()
        rounds.wait(.milliseconds(100))
        return Set(
            sent.announced.merging(sent.transactions, uniquingKeysWith: +).filter { $1.contains(transaction.hash) }.keys
        )
    }

    @Test func aFewPeersLearnAtOnceAndTheOthersInGroupsWithinASecond() {
        var rounds = busyNode(peers)
        var informed = Array(reached(by: wallet.transfer(1), &rounds))
        #expect((8...10).contains(informed.count))
        for delay in [100, 200, 200, 200, 200] {
            rounds.wait(.milliseconds(delay))
            let group = rounds.actions().announced.keys
            #expect((1...20).contains(group.count))
            informed += group
        }
        #expect(informed.sorted() == Array(1...50) && rounds.gossip.deadline == nil)
    }

    @Test func nothingIsStaggeredAmongFewPeers() {
        var rounds = busyNode(peers)
        for peer in peers[16...] { rounds.gossip.peerLeft(peer, now: rounds.now) }
        #expect(reached(by: wallet.transfer(1), &rounds).count == 16)
    }

    @Test func staticAndTrustedPeersNeverWait() {
        var peers = peers
        for index in 0..<20 { peers[index].traits.isConfigured = true }
        var rounds = busyNode(peers)
        #expect(reached(by: wallet.transfer(1), &rounds).isSuperset(of: 1...20))
    }

    @Test func aLargeTransactionTakesItsPredecessorsAlongAndItsSuccessorDoesNotWait() {
        var rounds = busyNode(peers)
        let informed = reached(by: wallet.transfer(1), &rounds)
        rounds.add(wallet, [wallet.large(2)])
        let announced = rounds.actions().announced
        let hashes = [wallet.transfer(1).hash, wallet.large(2).hash]
        #expect((1...50).allSatisfy { announced[$0] == hashes.suffix(informed.contains($0) ? 1 : 2) })
        rounds.wait(.milliseconds(100))
        #expect(reached(by: wallet.transfer(3), &rounds).count == 50)
    }

    @Test(arguments: [false, true]) func blobAndUncheckedTransactionsDoNotWait(hasBlobs: Bool) throws {
        var rounds = busyNode(peers)
        let other = Wallet(2)
        let pooled = hasBlobs ? try other.blobs(0) : PooledTransaction(other.transfer(0))
        try rounds.pool.relay(pooled, sender: other.address, from: nil, now: rounds.now)
        rounds.gossip.added([pooled.hash], pool: rounds.pool, now: rounds.now)
        #expect(rounds.actions().announced.count == 50)
    }

    @Test func nothingWaitsWhileTheUploadLimitPreventsPushes() {
        var rounds = busyNode(peers)
        rounds.gossip.egress.availableUploadBytes = 0
        #expect(reached(by: wallet.transfer(1), &rounds).count == 50)
    }

    @Test func aPeerThatHadToFetchIsServedPromptlyForAWhile() throws {
        var rounds = busyNode(peers)
        let informed = reached(by: wallet.transfer(1), &rounds)
        let leaf = try #require(peers.first { !informed.contains($0.connection.rawValue) })
        rounds.receive(.getPooledTransactions(requestID: 1, [wallet.transfer(0).hash]), from: leaf)
        #expect(rounds.actions().announced == [leaf.connection.rawValue: [wallet.transfer(1).hash]])
        let prompt = (2..<40).filter { reached(by: wallet.transfer($0), &rounds).contains(leaf.connection.rawValue) }
        #expect(prompt == Array(2..<34))
    }

    @Test func aPeerThatAnnouncesFirstGetsNoAnnouncement() {
        var rounds = busyNode(peers)
        _ = reached(by: wallet.transfer(1), &rounds)
        let announcement = TransactionAnnouncements([.init(wallet.transfer(1))])
        for peer in peers { rounds.receive(.newPooledTransactionHashes(announcement), from: peer) }
        rounds.wait(.seconds(2))
        #expect(rounds.actions().messages == 0)
    }

    @Test func aLongBatchDoesNotWait() {
        var rounds = busyNode(peers)
        rounds.add(wallet, (1...256).map { wallet.transfer($0) })
        #expect(rounds.actions().announced.count == 43)
    }
}
