package import Foundation
import StarlingBlocks
package import StarlingEthCrypto

/// The parameters of a load test: which transactions to send, to which nodes, at what rate and for how long.
package struct LoadPlan: Sendable {
    /// The nodes' JSON-RPC URLs. The senders are distributed over the nodes, and the chain of every node is watched.
    package var nodes: [URL]
    /// The bearer token for all nodes.
    package var token: String?
    /// The transactions per second of all senders together.
    package var rate: Double
    package var mix: LoadMix
    /// The bytes of data in each transaction.
    package var dataBytes: Int
    package var duration: Duration
    /// The longest wait after `duration` for the transactions that aren't in the chain yet.
    package var wait: Duration
    /// The senders' keys. Loads that run at the same time need different ones.
    package var keys = DevAccounts.funded
    /// The maximum fee per gas, in gwei. The default covers the rise of a 1 gwei base fee over 78 full blocks.
    package var maxFeeGwei = Self.defaultMaxFeeGwei

    package static let defaultMaxFeeGwei: UInt32 = 10_000
    /// Bounds memory use: the ledger keeps about 100 bytes per transaction until the end.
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

    /// The total number of transactions. The plan must have passed `check`.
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

    /// One sender's part of the plan.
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
