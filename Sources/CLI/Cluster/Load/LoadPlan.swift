import Chain
package import EthCrypto
package import Foundation

/// Which transactions to send, where, how fast and for how long. `run` does it.
package struct LoadPlan: Sendable {
    /// The JSON-RPC of the nodes. The senders are spread over them, and the chains of all are watched.
    package var nodes: [URL]
    /// The bearer token for all of them.
    package var token: String?
    /// Transactions a second, of all senders together.
    package var rate: Double
    package var mix: LoadMix
    /// The bytes of data in each transaction.
    package var dataBytes: Int
    package var duration: Duration
    /// The longest wait after `duration` for the transactions that aren't in the chain yet.
    package var wait: Duration
    /// The senders' keys. Loads that run at the same time need different ones.
    package var keys = DevAccounts.funded
    /// The maximum fee per gas, in gwei. The default lasts for 78 full blocks from a base fee of 1 gwei.
    package var maxFeeGwei = Self.defaultMaxFeeGwei

    package static let defaultMaxFeeGwei: UInt32 = 10_000
    /// Each transaction is remembered until the end, with about 100 bytes.
    private static let maxTransactions = 10_000_000
    /// Pools take transactions of up to 128 KiB.
    private static let maxDataBytes = 130_000

    package init(
        nodes: [URL], rate: Double, mix: LoadMix = .transfers, dataBytes: Int = 0, duration: Duration,
        wait: Duration = .seconds(30)
    ) {
        (self.nodes, self.rate, self.mix) = (nodes, rate, mix)
        (self.dataBytes, self.duration, self.wait) = (dataBytes, duration, wait)
    }

    /// The number of transactions, of a plan that has passed `check`.
    var count: Int { max(1, Int((rate * (duration / .seconds(1))).rounded())) }

    /// - Throws: `options` if a number is out of its range.
    func check() throws(ClusterError) {
        guard rate > 0, rate <= 1_000_000 else {
            throw .options("the rate must be above 0, and at most 1000000 per second")
        }
        guard duration > .zero, wait >= .zero else { throw .options("the duration must be above 0 seconds") }
        guard rate * (duration / .seconds(1)) <= Double(Self.maxTransactions) else {
            throw .options(
                "a load test can send at most \(Self.maxTransactions) transactions; lower the rate or the duration")
        }
        guard (0...Self.maxDataBytes).contains(dataBytes) else {
            throw .options("the data of a transaction must be 0 to \(Self.maxDataBytes) bytes")
        }
        guard (1...1_000).contains(nodes.count) else { throw .options("name 1 to 1000 nodes") }
        guard (1...1_000).contains(keys.count), Set(keys.map(\.publicKey.address)).count == keys.count else {
            throw .options("pass 1 to 1000 distinct keys")
        }
        guard keys.count >= mix.groups.count else {
            throw .options("blob transactions need a dedicated sender; pass at least two keys")
        }
    }

    /// What one sender does.
    struct Share: Sendable {
        let key: PrivateKey
        /// The index of its node.
        let node: Int
        /// The kinds that it sends in turn.
        let kinds: [LoadMix.Kind]
        let count: Int
        /// When its first transaction is due, and the time to each next one, in seconds.
        let offset: Double
        let interval: Double

        /// The number of its transactions that are due this many seconds after the start.
        func due(at time: Double) -> Int { time < offset ? 0 : Int(min(Double(count), (time - offset) / interval + 1)) }
    }

    /// The plan, divided among the senders.
    var shares: [Share] {
        let groups = mix.groups
        var (shares, left) = ([Share](), count)
        for (group, kinds) in groups.enumerated() {
            let total = group == groups.count - 1 ? left : count * kinds.count / mix.turns.count
            left -= total
            let senders = stride(from: group, to: keys.count, by: groups.count).map { keys[$0] }.prefix(total)
            let step = duration / .seconds(1) / Double(max(1, total))
            for (index, key) in senders.enumerated() {
                let first = index % kinds.count
                shares.append(
                    Share(
                        key: key, node: index * nodes.count / senders.count,
                        kinds: Array(kinds[first...] + kinds[..<first]),
                        count: (total - index + senders.count - 1) / senders.count, offset: Double(index) * step,
                        interval: Double(senders.count) * step))
            }
        }
        return shares
    }
}
