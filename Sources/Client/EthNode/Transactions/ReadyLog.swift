import DequeModule
package import Primitives

/// The newest transactions that have become executable, for those who follow them. They look when they want, so they never hold the
/// node up.
struct ReadyLog: Sendable {
    /// Of 500 transactions a second these are the last minute. They take 1 MB.
    private static let capacity = 32_768

    private var hashes: Deque<Hash32> = []
    /// The number of all since the node's start.
    private var count: UInt64 = 0

    mutating func append(_ more: some Collection<Hash32>) {
        hashes.append(contentsOf: more)
        hashes.removeFirst(max(0, hashes.count - Self.capacity))
        count += UInt64(more.count)
    }

    /// Those after the first `known` ones, as far as they are kept; none if it is nil.
    func after(_ known: UInt64?) -> ReadyTransactions {
        let missed = count - min(count, known ?? count)
        return ReadyTransactions(count: count, hashes: Array(hashes.suffix(Int(clamping: missed))))
    }
}

/// Transactions that have become executable.
package struct ReadyTransactions: Sendable {
    /// The number of all since the node's start, these included.
    package var count: UInt64
    /// The newest is last.
    package var hashes: [Hash32]

    package init(count: UInt64, hashes: [Hash32] = []) { (self.count, self.hashes) = (count, hashes) }

    /// Those of a chain after the first `count` ones since the start; none if it is nil.
    package init(of chain: EthNode, after count: UInt64?) { self = chain.transactions.readyLog.after(count) }
}
