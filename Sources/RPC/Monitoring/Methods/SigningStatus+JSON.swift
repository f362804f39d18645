import StarlingEthCrypto
import StarlingEthNode
import StarlingJSONRPC
import StarlingPrimitives

extension SigningStatus {
    /// The result of `admin_resumeSigning`.
    var json: JSON {
        func number(_ value: UInt64?) -> JSON { .optional(value) { .number("\($0)") } }
        return [
            "outcome": .string(outcome.rawValue), "refusal": .optional(outcome.refusal) { .string($0) },
            "signedHeight": number(signed?.height), "isComplete": .bool(signed?.incompleteUntil == nil),
            "head": number(head),
            "peers": .array(
                peers.map { ["id": .string($0.key.nodeID.hex), "head": number($0.head), "isAhead": .bool($0.isAhead)] }),
        ]
    }
}
