package import StarlingBlocks
package import StarlingEthCrypto
import StarlingGossip
package import StarlingPrimitives
import StarlingSansIO

/// Generates the users' transactions of a scenario, and tracks their outcomes.
///
/// It is sans-IO, so the simulator and a cluster of processes get the same kind of load and the same audit. Times are
/// seconds since the start of the run.
///
/// A uniform load consists of equal transfers at a steady rate. A mixed load adds what real networks see: sizes up to
/// 128 kB, blobs, bursts of hundreds of consecutive nonces, replacements, newly funded senders, and fee caps that a
/// rising base fee exceeds.
package struct Workload: Sendable {
    /// A node's response to a submission.
    package enum Response: Equatable, Sendable {
        case accepted
        case refused(String)
        case unanswered
    }

    /// The base fee and the time at a node, which users need to price and sign transactions.
    package struct Market: Sendable {
        let baseFee: UInt256
        let unixTime: UInt64

        package init(baseFee: UInt256, unixTime: UInt64) { (self.baseFee, self.unixTime) = (baseFee, unixTime) }
    }

    /// The interval at which users ask for the status of their transactions, in seconds.
    package static let pollSeconds: Double = 2
    /// The number of an account's unmined transactions whose status is requested at a time.
    private static let watchedCount: UInt64 = 32
    /// The number of unsent transactions at which an account skips its turns.
    private static let maxUnsent: Int = 1_024

    private var load: Scenario.Load
    private let config: ChainConfig
    private let mix: TransactionMix
    private let gateways: [Int]
    /// The number of accounts that the genesis block funds.
    private let fundedCount: Int
    private(set) var accounts: [WorkloadAccount]
    /// By node; nil for a node that is unavailable.
    private var markets: [Int: Market] = [:]
    private var random: NodeRandom
    private var turns: Int = 0
    private var nextBurst: Double
    /// The counts so far; `audit` adds the state at the end.
    private(set) var tally: TransactionAudit = TransactionAudit()
    /// The number of refusals by reason.
    package private(set) var refusals: [String: Int] = [:]

    /// Nil if the scenario has no transactions.
    ///
    /// - Parameter keys: the funded accounts.
    package init?(_ scenario: Scenario, seed: UInt64, keys: [PrivateKey], config: ChainConfig) {
        guard let load = scenario.load else { return nil }
        let gateways: [Int] = scenario.gateways
        (self.load, self.config, self.gateways, fundedCount) = (load, config, gateways, keys.count)
        mix = TransactionMix(gasLimit: scenario.gasLimit, hasBlobs: scenario.hasBlobs && keys.count > 1)
        accounts = keys.enumerated().map {
            WorkloadAccount($1, node: gateways[$0 % gateways.count], chainID: config.chainID)
        }
        random = NodeRandom(seed: seed, stream: 0x6c6f_6164)
        nextBurst = load.from + Double.random(in: 0..<8, using: &random)
    }

    /// The nodes that users submit to.
    package var nodes: [Int] { Set(accounts.map(\.node)).sorted() }

    /// When `takeTurn` is due; nil after the last turn.
    package var nextTurn: Double? {
        let second: Double = load.from + Double(turns) / load.perSecond
        return second <= load.until ? second : nil
    }

    /// Updates the base fee and time that a node's users see.
    ///
    /// - Parameter market: nil while the node is unavailable. Its users then skip their turns.
    package mutating func set(_ market: Market?, at node: Int) { markets[node] = market }

    /// Ends the load ahead of its time. Users still retry their transactions.
    package mutating func end(at second: Double) { load.until = second }

    // MARK: Submitting

    /// Lets the next account create its transactions. The accounts take turns round-robin.
    ///
    /// - Returns: the hash of the transaction, if the load is uniform.
    package mutating func takeTurn() -> Hash32? {
        guard let now = nextTurn else { return nil }
        defer { turns += 1 }
        // With blobs, the last funded account is reserved for blob transactions.
        let index: Int = turns % (load.isMixed && mix.hasBlobs ? fundedCount - 1 : fundedCount)
        guard let market = market(for: index) else { return nil }
        let recipient: Address = accounts[(index + 1) % fundedCount].address
        guard load.isMixed else {
            let data: [UInt8] =
                load.hasRandomData ? random.bytes(load.dataBytes) : Array(repeating: 1, count: load.dataBytes)
            let order: TransactionOrder = TransactionOrder(
                nonce: 0, recipient: recipient, data: data, tip: 1_000_000_000, maxFee: 10_000_000_000_000)
            return accounts[index].place(order, fork: fork(at: market))
        }
        let isBurst: Bool = now >= nextBurst
        if isBurst { nextBurst = now + max(15, (load.until - load.from) / 8) }
        perform(mix.draw(isBurst: isBurst, to: recipient, baseFee: market.baseFee, &random), by: index, market)
        return nil
    }

    private mutating func perform(_ action: TransactionMix.Action, by index: Int, _ market: Market) {
        let fork: Fork = fork(at: market)
        switch action {
        case .send(let orders): for order in orders { _ = accounts[index].place(order, fork: fork) }
        case .sendBlob(let order):
            if self.market(for: fundedCount - 1) != nil { _ = accounts[fundedCount - 1].place(order, fork: fork) }
        case .speedUp: accounts[index].speedUp(fork: fork)
        case .fund(var funding, let orders):
            let node: Int = gateways[.random(in: gateways.indices, using: &random)]
            var fresh: WorkloadAccount = WorkloadAccount(.generate(using: &random), node: node, chainID: config.chainID)
            funding.recipient = fresh.address
            _ = accounts[index].place(funding, fork: fork)
            // The new account's node refuses these until it has imported the block with the funding.
            for order in orders { _ = fresh.place(order, fork: fork) }
            accounts.append(fresh)
        }
    }

    /// Returns what the users of a node submit now. Call `received` for each batch.
    package mutating func takeBatches(for node: Int, at now: Double) -> [(
        account: Int, transactions: [PooledTransaction]
    )] {
        guard let market = markets[node] else { return [] }
        let fork: Fork = fork(at: market)
        return accounts.indices.compactMap { index in
            guard accounts[index].node == node, accounts[index].unsentCount > 0 else { return nil }
            let batch: [PooledTransaction] = accounts[index].takeBatch(
                at: now, isOver: now > load.until + 1, fork: fork)
            return batch.isEmpty ? nil : (index, batch)
        }
    }

    /// Handles the responses to an account's batch; nil if the node didn't respond.
    package mutating func received(_ responses: [Response]?, account: Int, at now: Double) {
        tally.accepted += accounts[account].received(responses, at: now)
        for case .refused(let reason) in (responses ?? []).map({ $0.meaning(isInDoubt: false) }) {
            refusals[reason, default: 0] += 1
        }
    }

    // MARK: Watching

    /// The accounts of a node that have had unmined transactions lately.
    package func watchedAccounts(at node: Int, now: Double) -> [(account: Int, address: Address)] {
        accounts.indices.filter { accounts[$0].node == node && now - accounts[$0].lastWaiting < 120 }
            .map { ($0, accounts[$0].address) }
    }

    /// Returns the transactions whose status an account asks for.
    ///
    /// - Parameter nonce: the account's nonce in its node's chain.
    package mutating func watched(by account: Int, nonce: UInt64, at now: Double) -> [(nonce: UInt64, hash: Hash32)] {
        accounts[account].forget(before: nonce)
        if nonce < accounts[account].acceptedEnd { accounts[account].lastWaiting = now }
        return (nonce..<nonce + Self.watchedCount).compactMap { nonce in
            accounts[account].accepted[nonce].map { (nonce, $0.transaction.hash) }
        }
    }

    /// Handles a node's report that it dropped a transaction: checks the reason, and resends that nonce.
    package mutating func dropped(_ hash: Hash32, nonce: UInt64, account: Int, reason: String) {
        guard let item = accounts[account].accepted[nonce], item.transaction.hash == hash,
            let market = markets[accounts[account].node]
        else { return }
        tally.dropped += 1
        if !isTrue(reason, of: item.transaction) { tally.falseReasons.append("\(hash): \(reason)") }
        accounts[account].resend(nonce, fork: fork(at: market))
    }

    /// Whether a drop reason is true. The only valid reason is a rule of the scenario's last fork, because no scenario
    /// runs long enough for a transaction to expire.
    private func isTrue(_ reason: String, of pooled: PooledTransaction) -> Bool {
        let head: PoolHead = PoolHead(withoutHeadAt: .max, config: config)
        do throws(PoolError) {
            try head.check(pooled.sidecar)
            try TransactionPool(head: head).check(pooled.transaction)
            return false
        } catch {
            return reason.hasSuffix("\(error)")
        }
    }

    private func market(for account: Int) -> Market? {
        accounts[account].unsentCount < Self.maxUnsent ? markets[accounts[account].node] : nil
    }

    private func fork(at market: Market) -> Fork { config.fork(number: .max, time: market.unixTime) }
}

extension Workload.Response {
    package static let usedNonce: String = "nonce too low"

    /// Interprets a refusal, and shortens its message to the part that is the same for all transactions. Messages
    /// begin with go-ethereum's or Besu's words.
    ///
    /// - Parameter isInDoubt: whether an earlier submission of the transaction got no response.
    package func meaning(isInDoubt: Bool) -> Self {
        guard case .refused(let message) = self else { return self }
        let reason: String = message.prefix(80).prefix { $0 != ":" }.lowercased()
        if reason == "already known" || reason == "known transaction" { return .accepted }
        // The earlier attempt has arrived, and is in a block.
        if reason == Self.usedNonce, isInDoubt { return .accepted }
        // The node has given up waiting for its pool, which may still accept the transaction.
        return reason.hasSuffix("timed out") ? .unanswered : .refused(reason)
    }
}
