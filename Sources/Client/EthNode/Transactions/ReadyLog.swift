import DequeModule
import StarlingDevP2P
package import StarlingPrimitives

/// The transactions that most recently became executable. Subscribers read it at their own pace, so they never block the node.
struct ReadyLog: Sendable {
    /// About one minute at 500 transactions per second, in 1 MB.
    private static let capacity = 32_768

    private var hashes: Deque<Hash32> = []
    /// The total since the node started.
    private var count: UInt64 = 0

    /// The readers that wait for more than their `known` entries.
    var waiters: [(known: UInt64, receiver: ReplyTo<Void>)] = []

    /// Removes and returns the readers once there are new entries for one of them, or if `all` is set.
    mutating func takeWaiters(all: Bool) -> [ReplyTo<Void>] {
        let count = count
        guard waiters.contains(where: { all || $0.known < count }) else { return [] }
        defer { waiters = [] }
        return waiters.map(\.receiver)
    }

    mutating func append(_ more: some Collection<Hash32>) {
        hashes.append(contentsOf: more)
        hashes.removeFirst(max(0, hashes.count - Self.capacity))
        count += UInt64(more.count)
    }

    /// Returns the retained entries after the first `known` ones; none if `known` is nil.
    func after(_ known: UInt64?) -> ReadyTransactions {
        let missed = count - min(count, known ?? count)
        return ReadyTransactions(count: count, hashes: Array(hashes.suffix(Int(clamping: missed))))
    }
}

/// Transactions that have become executable.
package struct ReadyTransactions: Sendable {
    /// The total since the node started, including `hashes`.
    package var count: UInt64
    /// The newest is last.
    package var hashes: [Hash32]

    package init(count: UInt64, hashes: [Hash32] = []) { (self.count, self.hashes) = (count, hashes) }

    /// Whether `hashes` has all transactions after the first `known` ones. The node retains only the newest.
    package func isComplete(after known: UInt64) -> Bool { count <= known + UInt64(hashes.count) }

    /// Reads a chain's entries after the first `count` ones; none if `count` is nil.
    package init(of chain: EthNode, after count: UInt64?) { self = chain.transactions.readyLog.after(count) }
}
