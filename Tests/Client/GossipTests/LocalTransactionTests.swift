import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

/// A pool with its local transactions, driven as a node does it.
private struct LocalPool {
    var pool: TransactionPool
    var local = LocalTransactions()
    var now = Instant.start

    init(_ change: (inout PoolLimits) -> Void = { _ in }) { pool = .standard(change) }

    mutating func submit(_ wallet: Wallet, _ pooled: PooledTransaction) throws(PoolError) {
        let candidate = PoolCandidate(
            pooled, sender: wallet.address, account: PoolAccount(nonce: 0, balance: 1_000 * ether))
        try local.checkSubmission(candidate, pool: pool)
        _ = local.note(try pool.add(candidate, now: now), of: candidate)
        local.track(pooled.transaction, sender: wallet.address, now: now)
    }

    mutating func submit(_ wallet: Wallet, _ transaction: Transaction) throws(PoolError) {
        try submit(wallet, PooledTransaction(transaction))
    }

    mutating func newHead(
        after time: Duration = .seconds(1), baseFee: UInt256 = gwei, fork: Fork = .prague, isForkFinal: Bool = true,
        mined: [Transaction] = [], accounts: [Address: PoolAccount] = [:], finalized: UInt64 = 0
    ) {
        now = now + time
        var head = PoolHead.standard
        (head.baseFee, head.fork) = (baseFee, fork)
        local.noteMined(mined, block: 7, pool: pool)
        _ = local.park(pool.advance(to: head, included: mined.map(\.hash), accounts: accounts, now: now).removed)
        local.headChanged(accounts: accounts, finalized: finalized, isForkFinal: isForkFinal, pool: pool, now: now)
        _ = local.readmit(into: &pool, now: now)
    }

    func status(_ transaction: Transaction) -> String {
        local.status(of: transaction.hash, in: pool).map { $0.name + ($0.reason.map { ": \($0)" } ?? "") } ?? "none"
    }
}

@Suite("Local transactions never disappear silently") struct LocalTransactionTests {
    let wallet = Wallet(1)

    @Test func theySurviveHoursBelowTheBaseFee() throws {
        var node = LocalPool()
        let transactions = (0..<2).map { wallet.transfer($0) }
        for transaction in transactions { try node.submit(wallet, transaction) }
        node.newHead(baseFee: 20 * gwei)
        #expect(node.status(transactions[0]).hasPrefix("pending: maxFeePerGas 10000000000 is below the base fee"))
        node.newHead(after: .seconds(20 * 3_600), baseFee: 20 * gwei)
        #expect(node.status(transactions[1]).hasPrefix("parked: waits for the sender's nonce 0: maxFeePerGas"))
        #expect(node.pool.isEmpty && node.local.nextNonce(of: wallet.address, in: node.pool) == 2)
        node.newHead()
        #expect(transactions.map(node.status) == ["pending", "pending"] && node.local.takeReport() == nil)
    }

    @Test func theirExpiryIsReported() throws {
        var node = LocalPool()
        let (cheap, gapped) = (wallet.transfer(0), Wallet(2).transfer(3))
        try node.submit(wallet, cheap)
        try node.submit(Wallet(2), gapped)
        #expect(node.status(gapped) == "queued: nonce gap: the sender's transaction with nonce 0 is missing")
        node.newHead(baseFee: 20 * gwei)
        node.newHead(after: .seconds(3 * 3_600), baseFee: 20 * gwei)
        #expect(node.status(gapped).hasPrefix("dropped: expired after 10800 s: nonce gap"))
        node.newHead(after: .seconds(21 * 3_600), baseFee: 20 * gwei)
        #expect(node.status(cheap).hasPrefix("dropped: expired after 86400 s: maxFeePerGas"))
        #expect(node.local.takeReport()?.outcomes.map(\.hash) == [gapped.hash, cheap.hash])
        #expect(node.local.droppedCount == 2 && !node.local.keeps(cheap.hash))
    }

    @Test func aParkedOneIsReplacedOnlyWithThePriceBump() throws {
        var node = LocalPool()
        let (old, new) = (wallet.transfer(0), wallet.transfer(0, tip: 2 * gwei, maxFee: 30 * gwei))
        try node.submit(wallet, old)
        for _ in 0..<2 { node.newHead(after: .seconds(600), baseFee: 20 * gwei) }
        #expect(throws: PoolError.self) { try node.submit(wallet, wallet.transfer(0, value: 2)) }
        try node.submit(wallet, new)
        #expect(node.local.status(of: old.hash, in: node.pool) == .replaced(by: new.hash))
        // A validator had only the old one.
        node.newHead(mined: [old], accounts: [wallet.address: PoolAccount(nonce: 1, balance: ether)])
        #expect(
            node.local.takeSuperseded().map(\.transaction) == [new]
                && node.local.takeReport()?.revived.map(\.transaction) == [old])
    }

    @Test func aReplacedOneReturnsIfItsRivalLeavesTheChain() throws {
        var node = LocalPool()
        let own = wallet.transfer(0)
        let rival = wallet.transfer(0, value: 2)
        try node.submit(wallet, own)
        node.newHead(mined: [rival], accounts: [wallet.address: PoolAccount(nonce: 1, balance: ether)])
        for item in node.local.takeSuperseded() { node.local.noteReplaced(item, by: rival.hash) }
        #expect(node.local.status(of: own.hash, in: node.pool) == .replaced(by: rival.hash))
        #expect(node.local.reclaim([rival], now: node.now).map(\.hash) == [own.hash, rival.hash])
        #expect(node.local.isActive(own.hash) && node.local.takeReport()?.revived.map(\.transaction) == [own])
    }

    @Test func oneThatLosesItsFundsWaitsForThem() throws {
        var node = LocalPool()
        try node.submit(wallet, wallet.transfer(0))
        node.newHead(accounts: [wallet.address: PoolAccount(nonce: 0, balance: 0)])
        #expect(node.status(wallet.transfer(0)).hasPrefix("parked: insufficient funds"))
        #expect(node.local.nextNonce(of: wallet.address, in: node.pool) == 0, "a wallet may reuse the nonce")
        node.newHead(accounts: [wallet.address: PoolAccount(nonce: 0, balance: ether)])
        #expect(node.status(wallet.transfer(0)) == "pending")
    }

    @Test func aHardForkDropsWhatItInvalidatesOnceABlockHasItsRules() throws {
        var node = LocalPool()
        let (greedy, blob) = (wallet.transfer(0, gas: 20_000_000), try Wallet(2).blobs(0))
        let sidecar = try #require(blob.sidecar)
        let old = try PooledTransaction(
            blob.transaction, version: 0, blobs: sidecar.blobs.map(Array.init),
            commitments: sidecar.commitments.map(Array.init), proofs: [Array(sidecar.proofs[0])])
        try node.submit(wallet, greedy)
        try node.submit(Wallet(2), old)
        node.newHead(fork: .osaka, isForkFinal: false)
        #expect(node.pool.isEmpty && node.status(greedy).hasPrefix("parked"))
        node.newHead(fork: .osaka)
        #expect(node.status(greedy) == "dropped: invalid since the osaka hard fork: transaction gas limit too high")
        #expect(node.status(blob.transaction).contains("invalid blob sidecar"))
        try node.submit(Wallet(2), blob)
        #expect(node.status(blob.transaction) == "pending")
    }

    @Test func cellProofsWaitForOsaka() throws {
        var node = LocalPool()
        let blob = try wallet.blobs(0)
        try node.submit(wallet, blob)
        #expect(node.status(blob.transaction).hasPrefix("pending: its blobs have cell proofs"))
        node.newHead(fork: .osaka)
        #expect(node.status(blob.transaction) == "pending")
    }

    @Test(arguments: [false, true]) func sidecarsAreKeptUntilTheirBlockIsFinal(isFinal: Bool) throws {
        var node = LocalPool()
        let blob = try wallet.blobs(0)
        try node.submit(wallet, blob)
        node.newHead(mined: [blob.transaction], finalized: isFinal ? 7 : 6)
        #expect(node.local.keeps(blob.hash) != isFinal)
        #expect(node.local.reclaim([blob.transaction], now: node.now) == (isFinal ? [] : [blob]))
        #expect(node.local.isActive(blob.hash) != isFinal)
    }

    @Test func aTransactionThatIsMinedWhileItIsBeingRestoredKeepsItsSidecar() throws {
        var node = LocalPool()
        let blob = try wallet.blobs(0)
        node.local.track(blob.transaction, sender: nil, now: node.now)
        node.newHead(mined: [blob.transaction], finalized: 6)
        node.local.noteMined(blob, block: 7)
        #expect(node.local.reclaim([blob.transaction], now: node.now) == [blob])
    }

    @Test func submissionsAreRefusedWhileTheirSendersShareIsParked() throws {
        var node = LocalPool()
        let data = [UInt8](repeating: 0, count: 130_000)
        var nonce: UInt64 = 0
        let error = #expect(throws: PoolError.self) {
            while nonce < 200 {
                nonce += 1
                let pooled = PooledTransaction(wallet.transfer(nonce, gas: 1_400_000, data: data))
                let candidate = PoolCandidate(
                    pooled, sender: wallet.address, account: PoolAccount(nonce: 0, balance: ether))
                try node.local.checkSubmission(candidate, pool: node.pool)
                node.local.track(pooled.transaction, sender: wallet.address, now: node.now)
                node.local.park(candidate)
            }
        }
        #expect(error == .senderLimitReached(limit: 16_384) && node.local.parked.count == 129)
        try node.submit(wallet, wallet.transfer(0))
        try node.submit(Wallet(2), Wallet(2).transfer(0))
    }
}
