import StarlingBlocks
package import StarlingPrimitives
import StarlingSansIO

/// An executable transaction that blocks with spare capacity keep leaving out.
package struct StalledTransaction: Hashable, Sendable {
    package let hash: Hash32
    package let sender: Address
    package let nonce: UInt64
    /// The number of such blocks.
    package let blocks: Int
}

/// Finds the transactions that seem not to have reached the validators, and schedules them to be sent again.
///
/// Peers drop transactions without notice, so the chain is the only acknowledgement. If a block leaves out a sender's
/// first ready transaction although it had capacity for it, or includes cheaper ones, the sender's transactions are
/// announced again, lowest nonce first. Chains without empty blocks give no such signal, so a long time without a block
/// counts as well. Each sender has an exponential back-off, which its next mined transaction resets, and all share a
/// byte budget.
///
/// If announcements don't help, the transactions are pushed: go-ethereum ignores announcements for five minutes after
/// its full pool has refused a transaction, but it does validate pushes. `PushAllowance` limits them.
struct Rebroadcast: Sendable {
    /// The transactions to send again at one time, each sender's in nonce order.
    struct Round: Sendable {
        let number: UInt64
        var transactions: [(hash: Hash32, isPushed: Bool, isCheap: Bool)] = []
    }

    private struct Sender: Sendable {
        /// Its first ready transaction.
        var first: (hash: Hash32, nonce: UInt64)
        var lastLeftOut: Instant
        var due: Instant
        /// The number of rebroadcasts since `first` became the first.
        var attempts: Int = 0
        var needsPush: Bool = false
        /// When and how often blocks left out `first` although it paid at least their median tip.
        var stall: (since: Instant, until: Instant, blocks: Int)?
    }

    /// The maximum number of peers that get the transactions of a round in full.
    static let maxPushPeers: Int = 8
    /// go-ethereum tracks this many announcements per peer.
    private static let maxPerRound: Int = 4_096
    /// The number of a sender's transactions in a round once several rounds have had no effect.
    private static let probeCount: Int = 64
    /// The number of rebroadcasts after which a sender's transactions are pushed as well as announced.
    private static let attemptsBeforePush: Int = 2
    private static let announcementBytes: Int = 38
    /// The minimum age of a transaction that counts as left out. It must also be older than two block intervals.
    private static let minAge: Duration = .seconds(2)
    private static let maxBackOff: Duration = .seconds(300)
    /// A transaction is stalled after this many blocks and this long.
    private static let stallLimit: (blocks: Int, time: Duration) = (5, .seconds(30))

    /// The block time in seconds; nil if the consensus doesn't define it.
    private var period: UInt64?
    private var senders: [Address: Sender] = [:]
    /// When the last two heads arrived.
    private var arrivals: (previous: Instant, last: Instant)
    private var wasIdle: Bool = false
    /// The median tips of the last two blocks; zero for an empty block, or if no transaction was old enough to count as
    /// left out. The higher one is the *going tip*.
    private var medianTips: (previous: UInt256, last: UInt256) = (.zero, .zero)
    /// In bytes, for all peers together.
    private var budget: TokenBucket
    private var rounds: UInt64 = 0
    /// When to call `idle`.
    private(set) var deadline: Instant?
    /// The number of transactions that were sent again.
    private(set) var count: UInt64 = 0
    /// The stalled transactions as of the last block, sorted by sender.
    private(set) var stalled: [StalledTransaction] = []

    /// After this long without a block, all waiting transactions count as left out.
    private var idleTime: Duration { .seconds(max(5, 3 * Int64(min(period ?? 12, 3_600)))) }

    init(period: UInt64?, now: Instant) {
        self.period = period
        arrivals = (now, now)
        budget = TokenBucket(burst: Double(2 << 20), perSecond: Double(512 << 10), now: now)
    }

    /// Starts the idle timer, because the pool has ready transactions.
    mutating func arm(now: Instant) { deadline = deadline ?? now + idleTime }

    /// Compares the pool with a new block. Returns the senders whose transactions it has left out.
    ///
    /// - Parameter block: nil if it says nothing about current transactions, as during a sync.
    /// - Complexity: O(senders).
    mutating func blockArrived(_ block: BlockUsage?, pool: TransactionPool, now: Instant) -> [Address] {
        let cutoff: Instant = min(arrivals.previous, now + (.zero - Self.minAge))
        arrivals = (arrivals.last, now)
        period = block?.nextPeriod ?? period
        deadline = pool.readyCount > 0 ? now + idleTime : nil
        // Rebroadcasts while the chain was halted say nothing about the transactions.
        if wasIdle {
            senders = senders.mapValues { Sender(first: $0.first, lastLeftOut: now, due: now, stall: $0.stall) }
        }
        wasIdle = false
        let isAnyOld: Bool = pool.firstReady.contains { $0.added <= cutoff }
        let tips: (lowest: UInt256, median: UInt256)? = isAnyOld ? block?.tips : nil
        medianTips = (medianTips.last, tips?.median ?? .zero)
        let leftOut: [Address] = update(pool, now: now) { entry in
            guard entry.added <= cutoff, let block, let tip = block.tip(of: entry.transaction) else { return nil }
            let fits: Bool = block.hasSpareGas(for: entry.transaction)
            guard fits || tips.map({ tip > $0.lowest }) ?? false else { return nil }
            guard fits, !block.mayHaveEnded(before: entry, tip: tip) else { return false }
            // Validators may have a minimum tip, so a transaction that pays less than most others isn't stalled.
            return tips.map { tip >= $0.median } ?? true
        }
        stalled = senders.compactMap { address, sender in
            guard let (since, until, blocks) = sender.stall, blocks >= Self.stallLimit.blocks,
                until - since >= Self.stallLimit.time
            else { return nil }
            return StalledTransaction(
                hash: sender.first.hash, sender: address, nonce: sender.first.nonce, blocks: blocks)
        }
        stalled.sort { $0.sender < $1.sender }
        return leftOut
    }

    /// Handles a period without blocks. Returns the senders whose transactions have waited all that time.
    mutating func idle(pool: TransactionPool, now: Instant) -> [Address] {
        deadline = pool.readyCount > 0 ? now + idleTime : nil
        wasIdle = true
        let idleTime: Duration = idleTime
        return update(pool, now: now) { now - $0.added >= idleTime ? false : nil }
    }

    /// Returns the transactions of those senders whose back-off has ended, as far as the budget allows. Senders take turns.
    ///
    /// - Parameter isWithheld: whether peers must not learn of a transaction yet.
    mutating func round(
        of leftOut: [Address], pool: TransactionPool, peers: Int, now: Instant, isWithheld: (Hash32) -> Bool
    ) -> Round {
        rounds += 1
        var round: Round = Round(number: rounds)
        let due: [(Instant, Address)] = leftOut.compactMap { address in
            senders[address].flatMap { $0.due <= now ? ($0.due, address) : nil }
        }
        var turns: [(rest: ArraySlice<PoolEntry>, isPushed: Bool)] = due.sorted(by: <).map { _, address in
            let ready: ArraySlice<PoolEntry> = pool.queue(of: address)?.ready ?? []
            let isProbe: Bool = senders[address]?.attempts ?? 0 > Self.attemptsBeforePush
            return (isProbe ? ready.prefix(Self.probeCount) : ready, senders[address]?.needsPush ?? false)
        }
        let pushPeers: Int = min(Self.maxPushPeers, PushChoice.count(of: peers))
        while !turns.isEmpty {
            turns = turns.compactMap { rest, isPushed in
                guard round.transactions.count < Self.maxPerRound, let entry = rest.first, !isWithheld(entry.hash),
                    TransactionSummary(entry.pooled).obstacle(at: pool.head, balance: .max) == nil
                else { return nil }
                let isPushed: Bool = isPushed && entry.transaction.type != .blob
                let bytes: Int = Self.announcementBytes * peers + (isPushed ? entry.transaction.size * pushPeers : 0)
                guard budget.take(Double(bytes), now: now) else { return nil }
                let tip = entry.transaction.effectiveTip(baseFee: pool.head.baseFee) ?? .zero
                round.transactions.append((entry.hash, isPushed, tip < max(medianTips.previous, medianTips.last)))
                if rest.startIndex == 0 { backOff(entry.sender, now: now) }
                return (rest.dropFirst(), isPushed)
            }
        }
        count += UInt64(round.transactions.count)
        return round
    }

    private mutating func backOff(_ address: Address, now: Instant) {
        guard var sender = senders[address] else { return }
        sender.attempts += 1
        sender.due = now + min(Self.maxBackOff, .seconds(1 << min(sender.attempts, 16)))
        sender.needsPush = sender.needsPush || sender.attempts >= Self.attemptsBeforePush
        senders[address] = sender
    }

    /// Updates the state of each sender by its first ready transaction, and returns the senders that were left out.
    ///
    /// - Parameter judge: returns nil unless the transaction was left out; true if that counts towards a stall.
    private mutating func update(_ pool: TransactionPool, now: Instant, judge: (PoolEntry) -> Bool?) -> [Address] {
        var (kept, leftOut): ([Address: Sender], [Address]) = ([:], [])
        for entry in pool.firstReady {
            let counts: Bool? = judge(entry)
            let fresh: Sender = Sender(first: (entry.hash, entry.nonce), lastLeftOut: now, due: now)
            guard var sender = senders[entry.sender] ?? counts.map({ _ in fresh }) else { continue }
            if sender.first.hash != entry.hash {
                (sender.first, sender.attempts, sender.stall, sender.due) = (fresh.first, 0, nil, min(sender.due, now))
            }
            if let counts {
                sender.lastLeftOut = now
                if counts { sender.stall = (sender.stall?.since ?? now, now, (sender.stall?.blocks ?? 0) + 1) }
                leftOut.append(entry.sender)
            }
            if now - sender.lastLeftOut < .seconds(60) { kept[entry.sender] = sender }
        }
        senders = kept
        return leftOut
    }
}
