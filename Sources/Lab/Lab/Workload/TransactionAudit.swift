import StarlingBlocks
package import StarlingPrimitives

/// The outcomes of the transactions that nodes have accepted in a run.
package struct TransactionAudit: Sendable {
    /// An accepted transaction whose nonce the chain hasn't reached.
    package struct Unmined: Sendable {
        package let hash: Hash32
        /// The node that has accepted it.
        package let node: Int
    }

    /// The number of accepted transactions, including replacements.
    package internal(set) var accepted: Int = 0
    /// The number of nonces that the chain has used.
    var mined: Int = 0
    /// The number of transactions that their nodes have reported as dropped.
    package internal(set) var dropped: Int = 0
    /// The dropped transactions whose reported reason is false, each with that reason.
    var falseReasons: [String] = []
    /// The transactions that are neither mined, replaced nor dropped, ordered by account and nonce.
    package internal(set) var unmined: [Unmined] = []
    /// The unmined transactions that are unknown to their node, although it is running.
    package var vanished: [Hash32] = []
    /// The status of the first unmined transaction at its node.
    package var firstStatus: String?

    package init() {}

    var summary: String {
        guard accepted > 0 else { return "the nodes accepted no transaction" }
        guard mined > 0 || !unmined.isEmpty else { return "none of \(accepted) transactions was mined" }
        return "\(unmined.count) of \(accepted) transactions aren't in the chain"
            + (firstStatus.map { "; the first is \($0)" } ?? "")
    }
}

extension Workload {
    /// The addresses of all accounts that have an accepted transaction.
    package var senders: [Address] { accounts.filter { $0.acceptedEnd > 0 }.map(\.address) }

    /// Compares the accepted transactions with a chain. Only the users have their keys, so a transaction whose nonce the
    /// chain has passed is either mined or replaced.
    ///
    /// - Parameter nonces: the nonces of `senders` at the head of the chain.
    package func audit(nonces: [Address: UInt64]) -> TransactionAudit {
        var audit: TransactionAudit = tally
        audit.mined = nonces.values.reduce(0) { $0 + Int(clamping: $1) }
        for account in accounts {
            for nonce in stride(from: nonces[account.address] ?? 0, to: account.acceptedEnd, by: 1) {
                guard let item = account.accepted[nonce] else { continue }
                audit.unmined.append(TransactionAudit.Unmined(hash: item.transaction.hash, node: account.node))
            }
        }
        return audit
    }
}
