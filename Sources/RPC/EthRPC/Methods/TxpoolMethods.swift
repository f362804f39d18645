import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
package import StarlingJSONRPC
import StarlingPrimitives

extension RPCMethod {
    package static let txpool: [RPCMethod] = [
        RPCMethod(
            "txpool_status", [],
            "Returns the number of pending and queued transactions, and of `parked` ones if there are any."
        ) { (context, _) async throws(RPCError) in
            await context.node.awaitPool()
            let chain: ChainSnapshot = try await context.snapshot().chain
            let counts: [(String, Int)] =
                [("pending", chain.status.pendingCount), ("queued", chain.status.queuedCount)]
                + (chain.transactions.parkedCount > 0 ? [("parked", chain.transactions.parkedCount)] : [])
            return .object(counts.map { JSON.Member($0, .quantity($1)) })
        },
        RPCMethod(
            "txpool_content", [],
            "Returns the pending, queued and parked transactions by sender and nonce.",
            .write { (context, _) async throws(RPCError) in
                try await text(context) { json, transaction, sender in
                    json.transaction(transaction, in: nil, sender: sender)
                }
            }),
        RPCMethod(
            "txpool_contentFrom", ["address"], "Returns one sender's pooled transactions by nonce.",
            .write { (context, arguments) async throws(RPCError) in
                let sender: Address = try arguments.address(0)
                return text(of: await context.node.pool(of: sender)) { json, entries in
                    for transaction in entries.flatMap(\.transactions) {
                        json.key(escaping: String(transaction.nonce))
                        json.transaction(transaction, in: nil, sender: sender)
                    }
                }
            }),
        RPCMethod(
            "txpool_inspect", [], "Same as `txpool_content`, with a one-line summary of each transaction.",
            .write { (context, _) async throws(RPCError) in
                try await text(context) { json, transaction, _ in
                    let recipient = transaction.to?.checksummed ?? "contract creation"
                    let cost: String =
                        "\(transaction.value) wei + \(transaction.gasLimit) gas × \(transaction.maxFeePerGas) wei"
                    json.value(.string("\(recipient): \(cost)"))
                }
            }),
    ]

    /// The whole pool by sender and nonce. `write` writes the value for one transaction.
    private static func text(
        _ context: RPCContext, _ write: @escaping @Sendable (inout JSONWriter, Transaction, Address) -> Void
    ) async throws(RPCError) -> [UInt8] {
        let pool: PoolContent = await context.node.pool()
        let maxBytes: Int = BlockLimits.maxResultBytes
        return try await context.read(.scan) { (_) throws(RPCError) in
            var isComplete: Bool = true
            let result: [UInt8] = text(of: pool) { json, entries in
                for entry in entries {
                    guard json.bytes.count <= maxBytes else { return isComplete = false }
                    json.key(escaping: entry.sender.checksummed)
                    json.beginObject()
                    for transaction in entry.transactions {
                        json.key(escaping: String(transaction.nonce))
                        write(&json, transaction, entry.sender)
                    }
                    json.endObject()
                }
            }
            guard isComplete else {
                throw .failed(
                    "the pool's content has more than \(maxBytes) bytes: use txpool_contentFrom or txpool_inspect")
            }
            return result
        }
    }

    /// An object for each kind of transaction, whose members `write` writes. An empty `parked` is omitted: go-ethereum has none.
    private static func text(of pool: PoolContent, _ write: (inout JSONWriter, [PoolContent.Entry]) -> Void) -> [UInt8]
    {
        var kinds: [(String, [PoolContent.Entry])] = [("pending", pool.pending), ("queued", pool.queued)]
        if !pool.parked.isEmpty { kinds.append(("parked", pool.parked)) }
        return JSONWriter.text { json in
            json.beginObject()
            for (name, entries) in kinds {
                json.key(escaping: name)
                json.beginObject()
                write(&json, entries)
                json.endObject()
            }
            json.endObject()
        }
    }
}
