import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("Offers that can't be taken now are fetched later") struct DeferredFetchTests {
    let wallet = Wallet(1)
    let peer = makePeer(1)

    private func rounds(_ change: (inout TransactionGossipLimits) -> Void = { _ in }) -> GossipRounds {
        var limits = TransactionGossipLimits()
        change(&limits)
        var rounds = GossipRounds(limits: limits)
        rounds.join([peer])
        return rounds
    }

    /// The peer pushes transactions, and they are offered to the pool as a node does it.
    private func push(_ transactions: [Transaction], balance: UInt256 = ether, _ rounds: inout GossipRounds) {
        rounds.receive(.transactions(EncodedList(transactions)), from: peer)
        for transaction in rounds.actions().fresh.map(\.transaction) {
            let error = rounds.pool.attempt(wallet, transaction, balance: balance)
            rounds.gossip.validated(transaction.hash, error: error, from: peer, now: rounds.now)
            guard error?.isTemporary ?? false else { continue }
            rounds.gossip.deferFetch(of: wallet.candidate(transaction, balance: balance), from: peer, now: rounds.now)
        }
    }

    private func requested(within duration: Duration = .seconds(1), _ rounds: inout GossipRounds) -> [Hash32] {
        rounds.wait(duration)
        return rounds.actions().requests.flatMap(\.hashes)
    }

    @Test func whenABlockHasMadeCapacity() {
        var rounds = rounds()
        rounds.pool = .standard { $0.maxCount = 20 }
        let transactions = (0..<50).map { wallet.transfer($0) }
        push(transactions, &rounds)
        rounds.receive(.newPooledTransactionHashes(.init([.init(transactions[20])])), from: peer)
        #expect(requested(within: .seconds(20), &rounds).isEmpty, "a full pool would refuse them again")
        _ = rounds.pool.newHead(.standard, included: transactions[..<3].map(\.hash), accounts: [:], now: rounds.now)
        #expect(requested(&rounds) == transactions[20..<23].map(\.hash))
    }

    @Test func whenTheNonceGapIsFilled() {
        var rounds = rounds()
        let transactions = (0..<100).map { wallet.transfer($0) }
        push(Array(transactions[1...]), &rounds)
        #expect(requested(&rounds).isEmpty)
        push([transactions[0]], &rounds)
        #expect(requested(&rounds) == transactions[65...].map(\.hash))
    }

    @Test func whenTheSenderIsFunded() {
        var rounds = rounds()
        push([wallet.transfer(0)], balance: 0, &rounds)
        #expect(requested(&rounds).isEmpty && rounds.gossip.deferredSenders == [wallet.address])
        let accounts = [wallet.address: PoolAccount(nonce: 0, balance: ether)]
        rounds.gossip.update(accounts: accounts, pool: rounds.pool, now: rounds.now)
        #expect(requested(&rounds) == [wallet.transfer(0).hash])
    }

    /// go-ethereum may evict a transaction and get it back, and doesn't announce it a second time.
    @Test func againAndAgainIfThePeerLacksIt() {
        var rounds = rounds()
        rounds.gossip.deferFetch(of: wallet.candidate(wallet.transfer(0)), from: nil, now: rounds.now)
        var seconds: [Int] = []
        for second in 0..<20 {
            rounds.wait(.seconds(1))
            for request in rounds.actions().requests {
                seconds.append(second)
                rounds.receive(.pooledTransactions(requestID: request.id, EncodedList([])), from: peer)
            }
        }
        #expect(seconds == [0, 1, 3, 7, 15])
        rounds.gossip.included([wallet.transfer(0).hash], now: rounds.now)
        #expect(rounds.gossip.deferredCount == 0)
    }

    @Test func afterASync() {
        var rounds = rounds()
        rounds.gossip.isAccepting = false
        rounds.receive(.transactions(EncodedList([wallet.transfer(0)])), from: peer)
        rounds.receive(.newPooledTransactionHashes(.init([.init(wallet.transfer(1))])), from: peer)
        #expect(requested(within: .seconds(60), &rounds).isEmpty)
        rounds.gossip.isAccepting = true
        rounds.wait(.seconds(1))
        let first = rounds.actions().requests
        #expect(first.map(\.hashes) == [[wallet.transfer(0).hash, wallet.transfer(1).hash]])
    }

    @Test func whenValidationHasCaughtUpAndMeanwhileReadingPauses() {
        var rounds = rounds { $0.validatingPerPeer = 8 }
        let transactions = (0..<10).map { wallet.transfer($0) }
        rounds.receive(.transactions(EncodedList(transactions)), from: peer)
        #expect(rounds.actions().fresh.count == 8 && rounds.gossip.takeFlowChanges().map(\.isPaused) == [true])
        for transaction in transactions[..<8] {
            rounds.gossip.validated(transaction.hash, error: nil, from: peer, now: rounds.now)
        }
        #expect(rounds.gossip.takeFlowChanges().map(\.isPaused) == [false])
        #expect(requested(&rounds) == transactions[8...].map(\.hash))
    }

    @Test func afterAReorganization() {
        var rounds = rounds()
        let transaction = wallet.transfer(0)
        rounds.gossip.included([transaction.hash], now: rounds.now)
        rounds.gossip.validated(transaction.hash, error: .nonceTooLow(next: 1, found: 0), from: peer, now: rounds.now)
        rounds.gossip.chainChanged(abandoning: [transaction.hash])
        rounds.receive(.newPooledTransactionHashes(.init([.init(transaction)])), from: peer)
        #expect(requested(&rounds) == [transaction.hash])
    }

    @Test func aFloodOfSendersDisplacesOnlyItself() {
        var deferred = DeferredTransactions()
        let account = PoolAccount(nonce: 0, balance: 0)
        let honest = TransactionSummary(PooledTransaction(wallet.transfer(0)))
        deferred.insert(honest, sender: wallet.address, account: account, sources: [peer.connection], now: .start)
        var random = NodeRandom(seed: 1)
        for nonce in UInt64(1)...5_000 {
            deferred.insert(
                TransactionSummary(PooledTransaction(wallet.transfer(nonce))),
                sender: Address(random.bytes(20)) ?? .zero, account: account, sources: [ConnectionID(rawValue: 2)],
                now: .start + .seconds(1))
        }
        #expect(deferred.count < 4_000 && deferred.sender(of: honest.hash) == wallet.address)
    }

    /// Unfunded senders are no evidence against a peer that may have the block that funds them.
    @Test(arguments: [(5, true), (6, false), (2, false)] as [(UInt64, Bool)])
    func worthlessOnesAreSpamOnlyAtTheSameHead(peerHead: UInt64, isSpam: Bool) {
        var rounds = rounds { $0.judgedTransactions = 16 }
        rounds.gossip.follow(.block(5), period: 1, now: rounds.now)
        rounds.gossip.headChanged(of: peer, to: .block(peerHead), now: rounds.now)
        push((0..<16).map { wallet.transfer($0) }, balance: 0, &rounds)
        rounds.receive(.transactions(EncodedList([wallet.transfer(16)])), from: peer)
        let sent = rounds.actions()
        #expect(sent.offences == (isSpam ? [1: [.spam]] : [:]))
        guard !isSpam else { return }
        #expect(sent.fresh.isEmpty && requested(within: .seconds(6), &rounds) == [wallet.transfer(16).hash])
    }
}
