import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import Testing

/// The rules for blobs (EIP-4844), for accounts with delegated code (EIP-7702), and for accounts that nobody knows.
@Suite struct PoolTypeTests {
    let wallet = Wallet(1)

    private func attempt(
        _ pool: inout TransactionPool, _ wallet: Wallet, _ transaction: PooledTransaction, isDelegated: Bool = false,
        authorities: [Address] = []
    ) -> PoolError? {
        do throws(PoolError) {
            let account = PoolAccount(nonce: 0, balance: ether, isDelegated: isDelegated)
            _ = try pool.add(
                PoolCandidate(transaction, sender: wallet.address, account: account, authorities: authorities),
                now: .start)
            return nil
        } catch {
            return error
        }
    }

    // MARK: Blobs

    /// Each row: fees of a replacement in hundredths of the first one's, and whether it replaces it.
    @Test(arguments: [(200, 200, 200, true), (199, 200, 200, false), (200, 199, 200, false), (200, 200, 199, false)])
    func aReplacementPaysTwice(tip: UInt64, fee: UInt64, blobFee: UInt64, isAccepted: Bool) throws {
        var pool = TransactionPool.standard()
        #expect(attempt(&pool, wallet, try wallet.blobs(0)) == nil)
        let hundredth = UInt256(10_000_000)
        let second = try wallet.blobs(
            0, tip: hundredth * UInt256(tip), maxFee: 10 * hundredth * UInt256(fee),
            blobFee: hundredth * UInt256(blobFee))
        let error = attempt(&pool, wallet, second)
        let refusal = PoolError.replacementUnderpriced(minFee: 20 * gwei, minTip: 2 * gwei, minBlobFee: 2 * gwei)
        #expect(error == (isAccepted ? nil : refusal))
        // A transfer in its place pays twice as well.
        let transfer = wallet.transfer(0, tip: 3 * gwei, maxFee: 30 * gwei)
        #expect((pool.attempt(wallet, transfer) == nil) == !isAccepted)
        #expect(pool.blobBytes == (isAccepted ? second.size - second.transaction.size : 0))
    }

    @Test func blobsHaveRoomOfTheirOwn() throws {
        let size = try wallet.blobs(0).size
        var pool = TransactionPool.standard { $0.maxBlobBytes = 3 * size }
        let senders = (1...5).map { Wallet(UInt64($0)) }
        for (sender, tip) in zip(senders, [2, 4, 4] as [UInt256]) {
            #expect(attempt(&pool, sender, try sender.blobs(0, tip: tip)) == nil)
        }
        // A cheap transaction behind its blobs doesn't protect them.
        #expect(pool.attempt(senders[0], senders[0].transfer(1, tip: 1)) == nil)
        #expect(attempt(&pool, senders[3], try senders[3].blobs(0, tip: 1)) != nil)
        #expect(attempt(&pool, senders[3], try senders[3].blobs(0, tip: 3)) == nil)
        #expect(!pool.senders.contains(senders[0].address) && pool.count == 3)
        // Other transactions displace no blobs, and have room.
        #expect(pool.attempt(senders[4], senders[4].transfer(0, tip: 1)) == nil)
        #expect(pool.blobBytes <= 3 * size && pool.count == 4)
    }

    @Test func aSenderHasSixteenBlobTransactionsAtMost() throws {
        var pool = TransactionPool.standard()
        for nonce in UInt64(0)..<16 { #expect(attempt(&pool, wallet, try wallet.blobs(nonce)) == nil) }
        #expect(attempt(&pool, wallet, try wallet.blobs(16)) == .senderLimitReached(limit: 16))
        #expect(pool.attempt(wallet, wallet.transfer(16)) == nil)
    }

    @Test func whoDoesNotPayForBlobsIsBlocked() throws {
        var pool = TransactionPool.standard { $0.maxCount = 2 }
        var head = PoolHead.standard
        head.blobBaseFee = 2 * gwei
        _ = pool.newHead(head, included: [], accounts: [:], now: .start)
        #expect(attempt(&pool, wallet, try wallet.blobs(0, tip: 9 * gwei)) == nil)
        #expect(pool.attempt(wallet, wallet.transfer(1, tip: 9 * gwei)) == nil)
        #expect(Array(pool.best(baseFee: gwei)).isEmpty)
        let user = Wallet(2)
        #expect(pool.attempt(user, user.transfer(0, tip: 1)) == nil, "it can be included")
        #expect(attempt(&pool, wallet, try wallet.blobs(0, blobFee: 0)) == .blobsUnderpriced(minFee: 1))
    }

    // MARK: Delegation

    @Test func aDelegatedAccountHasOneTransaction() {
        var pool = TransactionPool.standard()
        func attempt(_ transaction: Transaction) -> PoolError? {
            self.attempt(&pool, wallet, PooledTransaction(transaction), isDelegated: true)
        }
        #expect(attempt(wallet.transfer(1)) == .delegatedSender, "not even ahead of its nonce")
        #expect(attempt(wallet.transfer(0)) == nil)
        #expect(attempt(wallet.transfer(1)) == .delegatedSender)
        #expect(attempt(wallet.transfer(0, tip: 2 * gwei, maxFee: 20 * gwei)) == nil, "a replacement")
    }

    @Test func whoseCodeIsToBeSetHasOneToo() {
        var pool = TransactionPool.standard()
        let (sponsor, busy) = (Wallet(2), Wallet(3))
        for nonce in UInt64(0)..<2 { #expect(pool.attempt(busy, busy.transfer(nonce)) == nil) }
        let first = PooledTransaction(sponsor.transfer(0))
        #expect(attempt(&pool, sponsor, first, authorities: [busy.address]) == .authorityReserved)
        #expect(attempt(&pool, sponsor, first, authorities: [wallet.address]) == nil)
        #expect(pool.attempt(wallet, wallet.transfer(0)) == nil)
        #expect(pool.attempt(wallet, wallet.transfer(1)) == .delegatedSender)
        // Once the authorization is in a block or gone, the rule ends; what the account is then, its state tells.
        _ = pool.newHead(.standard, included: [first.hash], accounts: [:], now: .start)
        #expect(pool.attempt(wallet, wallet.transfer(1)) == nil)
    }

    /// Anyone can repeat an authorization from the chain.
    @Test func anAuthorizationThatCannotApplyRestrictsNobody() throws {
        func sponsored(_ sponsor: Wallet, nonce: UInt64, chainID: UInt64 = Wallet.chainID) -> PoolCandidate {
            let authorization = Authorization(
                chainID: UInt256(chainID), address: Address(), nonce: nonce, signedBy: wallet.key)
            let transaction = SetCodeTransaction(
                chainID: Wallet.chainID, nonce: 0, maxPriorityFeePerGas: gwei, maxFeePerGas: 10 * gwei,
                gasLimit: 100_000,
                to: Address(), authorizations: [authorization]
            ).signed(by: sponsor.key)
            return PoolCandidate(
                PooledTransaction(transaction), sender: sponsor.address, account: PoolAccount(nonce: 0, balance: ether),
                authorizations: PoolAuthorization.all(of: transaction, chainID: Wallet.chainID))
        }
        var pool = TransactionPool.standard()
        _ = try pool.add(sponsored(Wallet(2), nonce: 4), now: .start)
        _ = try pool.add(sponsored(Wallet(3), nonce: 5, chainID: 1), now: .start)
        for nonce in UInt64(5)..<8 { #expect(pool.attempt(wallet, wallet.transfer(nonce), nonce: 5) == nil) }
        _ = try pool.add(sponsored(Wallet(4), nonce: 4), now: .start)
        #expect(throws: PoolError.authorityReserved) { try pool.add(sponsored(Wallet(5), nonce: 5), now: .start) }
    }

    // MARK: Unknown accounts

    private func relay(
        _ pool: inout TransactionPool, _ transaction: Transaction, from peer: Peer?, at now: Instant = .start
    ) -> PoolError? {
        do throws(PoolError) {
            try pool.relay(PooledTransaction(transaction), sender: wallet.address, from: peer, now: now)
            return nil
        } catch {
            return error
        }
    }

    @Test func theUncheckedAreOnlyPassedOn() throws {
        var rounds = GossipRounds()
        rounds.join((1...9).map { makePeer(UInt64($0)) })
        let transaction = wallet.transfer(7)
        #expect(relay(&rounds.pool, transaction, from: makePeer(1)) == nil)
        #expect(relay(&rounds.pool, transaction, from: makePeer(2)) == .alreadyKnown)
        rounds.gossip.added([transaction.hash], pool: rounds.pool, now: rounds.now)
        let sent = rounds.actions()
        #expect(sent.transactions.isEmpty && sent.announced.count == 9)
        rounds.receive(.getPooledTransactions(requestID: 1, [transaction.hash]), from: makePeer(3))
        #expect(rounds.actions().answers.map(\.hashes) == [[transaction.hash]])
        #expect(rounds.pool.count == 0 && rounds.pool.uncheckedCount == 1 && !rounds.pool.isEmpty)
        #expect(Array(rounds.pool.best(baseFee: nil)).isEmpty, "no block is made of them")
        let update = rounds.pool.newHead(.standard, included: [transaction.hash], accounts: [:], now: .start)
        #expect(update.included == [transaction.hash] && rounds.pool.isEmpty)
    }

    @Test func aMinedTransactionDoesNotExpireTheNextOne() {
        var pool = TransactionPool.standard { _ in }
        let transactions = (0..<3).map { wallet.transfer($0) }
        for transaction in transactions.prefix(2) { #expect(relay(&pool, transaction, from: makePeer(1)) == nil) }
        _ = pool.newHead(.standard, included: [transactions[0].hash], accounts: [:], now: .start)
        #expect(relay(&pool, transactions[2], from: makePeer(2)) == nil)
        #expect(transactions.map { pool.contains($0.hash) } == [false, true, true])
    }

    @Test func aFloodDisplacesItself() {
        var pool = TransactionPool.standard { $0.unchecked.maxCount = 20 }
        let (flooder, honest) = (makePeer(1), makePeer(2))
        let few = (0..<5).map { wallet.transfer($0) }
        for transaction in few { #expect(relay(&pool, transaction, from: honest) == nil) }
        for nonce in 100..<200 { #expect(relay(&pool, wallet.transfer(UInt64(nonce)), from: flooder) == nil) }
        #expect(pool.uncheckedCount == 20 && few.allSatisfy { pool.contains($0.hash) })
        #expect(pool.contains(wallet.transfer(199).hash) && !pool.contains(wallet.transfer(100).hash))
    }

    @Test func aPeerHasAnAllowanceAndItsTransactionsGrowOld() {
        var pool = TransactionPool.standard {
            $0.unchecked.burstBytes = 1_000
            $0.unchecked.bytesPerSecond = 100
        }
        let peer = makePeer(1)
        let accepted = (0..<20).count { relay(&pool, wallet.transfer(UInt64($0)), from: peer) == nil }
        #expect((8...9).contains(accepted))
        #expect(relay(&pool, wallet.transfer(50), from: peer) == .queueFull)
        #expect(relay(&pool, wallet.transfer(50), from: nil) == nil, "the node's own user has no such limit")
        #expect(relay(&pool, wallet.transfer(60), from: peer, at: .start + .seconds(2)) == nil)
        #expect(relay(&pool, wallet.transfer(61), from: makePeer(2), at: .start + .seconds(601)) == nil)
        #expect(pool.uncheckedCount == 3, "one of the peer, the user's, and the new one")
        #expect(pool.takeUnchecked(2).map(\.hash) == [wallet.transfer(50).hash, wallet.transfer(60).hash])
        #expect(pool.uncheckedCount == 1)
    }
}
