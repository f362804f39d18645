import StarlingPrimitives

/// Flow control towards go-ethereum: limits the unmined transactions that it is sent, so that its pool doesn't overflow.
///
/// go-ethereum keeps 5,120 pending transactions by default, and truncates the longest nonce chains beyond that. It marks
/// the truncated transactions as known to all its peers without sending them, and so doesn't relay them when it gets them
/// again. No message repairs that loss.
///
/// Each sender's first transactions are always sent. Longer chains share a window, which blocks reopen.
struct SendWindow: Sendable {
    /// go-ethereum never truncates a sender below this many transactions.
    static let perSender: Int = 16
    /// The size of the shared window: the number of further transactions, of all senders together. It leaves capacity
    /// for the transactions of a block that the peer hasn't imported yet.
    static let shared: Int = 3_072
    /// The limit of guaranteed and shared transactions together. With many senders, the guaranteed ones shrink the
    /// window.
    static let total: Int = 4_096

    private struct Sender: Sendable {
        /// The nonce after the last transaction in the shared window.
        var end: UInt64 = 0
        /// The number of its transactions in the shared window.
        var used: Int = 0
        var firstWithheld: UInt64?
    }

    /// The senders with more than `perSender` ready transactions.
    private var senders: [Address: Sender] = [:]
    private var used: Int = 0
    /// An upper bound of the unmined transactions that were sent outside the window.
    private var guaranteed: Int = 0

    /// Returns nil unless the client is go-ethereum.
    init?(clientID: String) { guard clientID.hasPrefix("Geth/") else { return nil } }

    func withholds(_ entry: PoolEntry) -> Bool {
        senders[entry.sender]?.firstWithheld.map { $0 <= entry.nonce } ?? false
    }

    /// Returns whether a transaction may be sent now. If not, `reopen` returns it later.
    mutating func admits(_ entry: PoolEntry, of pool: TransactionPool) -> Bool {
        guard let account = pool.queue(of: entry.sender)?.account else { return true }
        let needed: Int = Self.excess(upTo: entry.nonce &+ 1, account)
        guard needed > 0 else {
            guaranteed += 1
            return true
        }
        var sender: Sender = senders.removeValue(forKey: entry.sender) ?? Sender()
        defer { senders[entry.sender] = sender }
        if entry.nonce < sender.end { return true }
        // Even a lone sender gets only half of the window, which leaves capacity for later senders.
        let share: Int = Self.shared / max(2, senders.count + 1)
        guard needed <= share, used - sender.used + needed <= min(Self.shared, Self.total - guaranteed) else {
            sender.firstWithheld = min(sender.firstWithheld ?? .max, entry.nonce)
            return false
        }
        used += needed - sender.used
        (sender.end, sender.used) = (entry.nonce &+ 1, needed)
        return true
    }

    /// Frees the capacity of mined transactions. Returns the withheld ones that may be sent now, each sender's in nonce order.
    ///
    /// - Parameter guaranteed: the result of `guaranteed(in:)`.
    mutating func reopen(_ pool: TransactionPool, guaranteed: Int) -> [PoolEntry] {
        self.guaranteed = guaranteed
        var waiting: [(sender: Address, nonce: UInt64)] = []
        used = 0
        for (address, old) in senders {
            senders[address] = nil
            guard let queue = pool.queue(of: address) else { continue }
            if let nonce = old.firstWithheld { waiting.append((address, nonce)) }
            guard queue.readyCount > Self.perSender else { continue }
            let end: UInt64 = min(old.end, queue.nextNonce)
            let excess: Int = Self.excess(upTo: end, queue.account)
            senders[address] = Sender(end: end, used: excess)
            used += excess
        }
        return waiting.sorted(by: <).flatMap { address, nonce in
            (pool.queue(of: address)?.ready(from: nonce) ?? []).prefix { admits($0, of: pool) }
        }
    }

    /// Returns the number of ready transactions that are sent regardless of the window.
    static func guaranteed(in pool: TransactionPool) -> Int {
        pool.unsortedSenders.reduce(0) { $0 + min(perSender, pool.queue(of: $1)?.readyCount ?? 0) }
    }

    /// The number of an account's unmined nonces below `end`, beyond the first `perSender`.
    private static func excess(upTo end: UInt64, _ account: PoolAccount) -> Int {
        end > account.nonce ? max(0, Int(clamping: end - account.nonce) - perSender) : 0
    }
}
