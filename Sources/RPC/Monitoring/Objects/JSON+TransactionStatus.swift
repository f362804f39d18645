package import StarlingGossip
package import StarlingJSONRPC
import StarlingPrimitives

extension JSON {
    /// The result of `starling_transactionStatus`; nil is an unknown transaction.
    package static func transactionStatus(_ status: TransactionStatus?) -> JSON {
        let block: UInt64? = if case .mined(let number)? = status { number } else { nil }
        let replacement: Hash32? = if case .replaced(let hash)? = status { hash } else { nil }
        return [
            "status": .string(status?.name ?? "unknown"), "reason": .optional(status?.reason) { .string($0) },
            "blockNumber": .optional(block) { .quantity($0) }, "replacedBy": .optional(replacement) { .data($0) },
        ]
    }
}
