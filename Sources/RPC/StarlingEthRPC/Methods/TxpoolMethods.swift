import Chain
import EthCrypto
import EthNode
import Primitives
package import StarlingJSONRPC

extension RPCMethod {
    /// Maximum number of transactions of each kind in a response, some 4 MiB of text.
    private static let maxPoolTransactions = 4096

    package static let txpool: [RPCMethod] = [
        RPCMethod(
            "txpool_status", [],
            "Returns the number of pending and queued transactions, and of `parked` ones if there are any."
        ) { (context, _) async throws(RPCError) in
            let chain: ChainSnapshot = try await context.snapshot().chain
            let counts: [(String, Int)] =
                [("pending", chain.status.pendingCount), ("queued", chain.status.queuedCount)]
                + (chain.transactions.parkedCount > 0 ? [("parked", chain.transactions.parkedCount)] : [])
            return .object(counts.map { JSON.Member($0, .quantity($1)) })
        },
        RPCMethod(
            "txpool_content", [],
            "Returns the pending, queued and parked transactions by sender and nonce, at most 4,096 of each kind.",
            .write { (context, _) async throws(RPCError) in
                try await text(context) { .transaction($0, in: nil, sender: $1, config: context.node.profile.config) }
            }),
        RPCMethod("txpool_contentFrom", ["address"], "Returns one sender's pooled transactions by nonce.") {
            (context, arguments) async throws(RPCError) in
            let sender = try arguments.address(0)
            let (pool, config) = (await context.node.pool(of: sender), context.node.profile.config)
            func part(_ entries: [PoolContent.Entry]) -> JSON {
                .object(
                    entries.flatMap(\.transactions).map {
                        JSON.Member(String($0.nonce), .transaction($0, in: nil, sender: sender, config: config))
                    })
            }
            return pool.json(part)
        },
        RPCMethod(
            "txpool_inspect", [], "Same as `txpool_content`, with a one-line summary of each transaction.",
            .write { (context, _) async throws(RPCError) in
                try await text(context) { transaction, _ in
                    let recipient = transaction.to?.checksummed ?? "contract creation"
                    return .string(
                        "\(recipient): \(transaction.value) wei + \(transaction.gasLimit) gas × \(transaction.maxFeePerGas) wei"
                    )
                }
            }),
    ]

    private static func text(
        _ context: RPCContext, _ write: @escaping @Sendable (Transaction, Address) -> JSON
    ) async throws(RPCError) -> [UInt8] {
        let pool = await context.node.pool(limit: maxPoolTransactions)
        return try await context.read(.scan) { (_) throws(RPCError) in json(pool, write).encoded }
    }

    private static func json(_ pool: PoolContent, _ write: (Transaction, Address) -> JSON) -> JSON {
        func part(_ entries: [PoolContent.Entry]) -> JSON {
            .object(
                entries.map { entry in
                    let transactions = entry.transactions.map {
                        JSON.Member(String($0.nonce), write($0, entry.sender))
                    }
                    return JSON.Member(entry.sender.checksummed, .object(transactions))
                })
        }
        return pool.json(part)
    }
}
