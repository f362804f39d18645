import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// How the pool follows the chain.
extension Transactions {
    /// Updates the pool and gossip after a new head, or once the senders' accounts are known.
    mutating func headMoved(_ result: ChainJobResult, _ node: inout ChainContext) {
        let outcome = result.outcome
        let included = outcome.addedTransactions.map(\.hash)
        if outcome.droppedBlocks > 0 { gossip.chainChanged(abandoning: outcome.droppedTransactions.map(\.hash)) }
        gossip.included(included, now: node.now)
        // During a sync the blocks are old, and so are their transactions.
        if let first = outcome.imported.map(\.timestamp).min() {
            for peer in origins.included(included, at: Instant(unixSeconds: first)) {
                node.credit(.includedTransaction, to: peer)
            }
        }
        let returning = local.reclaim(outcome.droppedTransactions, now: node.now)
        for (transaction, sender) in zip(returning, recent.senders(of: returning.map(\.transaction))) {
            enqueue(Admission.Entry(transaction: transaction, sender: sender, origin: .reorganization), &node)
        }
        recent.add(included.compactMap { hash in pool[hash].map { (hash, $0.sender) } })
        local.noteMined(outcome.addedTransactions, block: node.head.number, pool: pool)
        let lastArrival = included.last.flatMap { pool[$0]?.added }
        updatePool(included: outcome.addedTransactions, accounts: result.accounts, &node)
        gossip.update(accounts: result.accounts, pool: pool, now: node.now)
        if let head = outcome.newHead {
            var usage = BlockUsage(
                head.header, transactions: outcome.addedTransactions, config: node.configuration.genesis.config)
            usage.lastArrival = lastArrival
            usage.nextPeriod = node.configuration.period(after: head)
            gossip.headChanged(to: ChainPosition(head), block: usage, pool: pool, now: node.now)
        }
        LateSenders.read(after: result, self, &node)
        if result.hasState(of: node.head), hasAccounts(node) { checkUnchecked(&node) }
        beginAdmission(&node)
    }

    /// Handles a consensus client's confirmation of the head. The pool then uses the head's fees, and its accounts if
    /// there is a state, however old the head is.
    mutating func headConfirmed(_ node: inout ChainContext) {
        guard confirmedHead != node.head.hash else { return }
        confirmedHead = node.head.hash
        updatePool(&node)
    }

    /// Applies a hard fork that has activated by time since the last block.
    mutating func followFork(_ node: inout ChainContext) {
        if poolHead(node).fork != pool.head.fork { updatePool(&node) }
    }

    /// Advances the pool to the node's head, parks or defers evicted transactions, and readmits the parked ones that fit.
    mutating func updatePool(
        included: [Transaction] = [], accounts: [Address: PoolAccount] = [:], _ node: inout ChainContext
    ) {
        let head = poolHead(node)
        if head.fork != pool.head.fork { gossip.chainChanged(abandoning: []) }
        var changes = pool.advance(
            to: head, included: included.map(\.hash), accounts: accounts, now: node.now)
        if !admission.hasReinjections { changes.removed += pool.evictExcessQueued() }
        deferFetch(of: local.park(changes.removed), now: node.now)
        let fork = node.configuration.genesis.config.fork(number: node.head.number, time: node.head.timestamp)
        local.headChanged(
            accounts: accounts, finalized: node.irreversibleNumber, isForkFinal: fork == head.fork, pool: pool,
            now: node.now)
        node.lookUp(local.takeSuperseded(), among: included)
        let (added, promoted, evicted) = local.readmit(into: &pool, now: node.now)
        for hash in added { gossip.withhold(hash, pool: pool) }
        deferFetch(of: evicted, now: node.now)
        gossip.added(changes.promoted + promoted, pool: pool, now: node.now)
        readyLog.append(changes.promoted + promoted)
        if !promoted.isEmpty { node.notifyConsensus(.transactionsReady, pool) }
    }

    /// Whether the head state is recent enough to validate transactions against.
    func hasAccounts(_ node: ChainContext) -> Bool {
        confirmedHead == node.head.hash || node.configuration.isCurrent(node.head, unixTime: node.unixTime.unixSeconds)
    }

    func poolHead(_ node: ChainContext) -> PoolHead {
        var head = node.configuration.poolHead(
            after: node.head, isConfirmed: confirmedHead == node.head.hash, unixTime: node.unixTime.unixSeconds)
        head.gasLimit = chosenLimits.gasLimit ?? head.gasLimit
        head.baseFee = chosenLimits.baseFee ?? head.baseFee
        return head
    }

    /// The senders whose accounts a `ChainJob` reads after a new head, in no defined order.
    var senders: [Address] { pool.unsortedSenders + local.parked.addresses + gossip.deferredSenders }
}

extension ChainContext {
    /// The number of the newest block that no reorganization is expected to remove.
    fileprivate var irreversibleNumber: UInt64 {
        let finalized = hosts.consensus.chain.finalized?.number ?? 0
        // While a beacon chain doesn't finalize, a reorganization can have any depth.
        guard configuration.trust != .nobody else { return finalized }
        return max(finalized, head.number - min(head.number, RecentlyMined.depth))
    }
}

extension EthConfiguration {
    /// The age in seconds above which a non-executing node treats its head's accounts as outdated.
    private static let headLifetime: UInt64 = 3_600

    fileprivate func isCurrent(_ head: ChainHead, unixTime: UInt64) -> Bool {
        executor != nil || head.timestamp &+ Self.headLifetime >= unixTime
    }

    /// Returns the pool's fork rules and fees for the block after `head`.
    ///
    /// - Parameter isConfirmed: whether a consensus client has confirmed the head, regardless of its age.
    func poolHead(after head: ChainHead, isConfirmed: Bool, unixTime: UInt64) -> PoolHead {
        // A development chain's clock may be far from the system time.
        let unixTime = consensus is Development ? head.timestamp &+ 1 : unixTime
        return isConfirmed || isCurrent(head, unixTime: unixTime)
            ? PoolHead(after: head.header, config: genesis.config, nextTime: unixTime)
            : PoolHead(withoutHeadAt: unixTime, config: genesis.config)
    }
}
