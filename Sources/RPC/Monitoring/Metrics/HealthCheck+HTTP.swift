import StarlingBlocks
package import StarlingEthNode
package import StarlingJSONRPC
import StarlingKeyValue
package import StarlingNodeCore
package import StarlingSansIO
import StarlingStorage

// The query and the response of `GET /health`.
extension HealthCheck {
    /// An unknown query parameter or an invalid value, with the error message.
    struct InvalidQuery: Error {
        let text: String
    }

    /// Creates the health check, with the consensus client's activity and any database damage taken from `access`.
    package init(_ node: NodeSnapshot, _ chain: ChainSnapshot, of access: any NodeAccess, now: Instant) {
        self.init(node, chain, now: now)
        forkchoiceAge = access.clients.forkchoiceAge
        damage = access.profile.database?.readFailures?.damage?.description
        if access.profile.isAlone { thresholds.minPeers = 0 }
    }

    func json(_ profile: NodeProfile) -> JSON {
        [
            "healthy": .bool(reasons.isEmpty), "reasons": .array(reasons.map { .string($0) }),
            "network": .optional(profile.networkName) { .string($0) }, "chainId": .number("\(profile.config.chainID)"),
            "peers": .number("\(node.status.peerCount)"), "minPeers": .number("\(thresholds.minPeers)"),
            "headNumber": .number("\(chain.status.head.number)"), "headAgeSeconds": .double(headAge.inSeconds),
            "maxHeadAgeSeconds": .double(thresholds.maxHeadAge.inSeconds), "syncing": .bool(chain.status.sync != nil),
            "stalledTransactions": .number("\(chain.transactions.stalledCount)"),
            "reach": .optional(node.reach) { .reach($0) },
        ]
    }
}

extension HealthCheck.Thresholds {
    /// Overrides the thresholds with query parameters: the counts `min_peers` and `max_stalled`, and `max_head_age` in
    /// seconds.
    mutating func apply(_ parameters: [(name: String, value: String)]) throws(HealthCheck.InvalidQuery) {
        for (name, value) in parameters {
            switch name {
            case "min_peers", "max_stalled":
                guard let count = Int(value), count >= 0 else {
                    throw HealthCheck.InvalidQuery(text: "\(name) must be a non-negative integer")
                }
                if name == "min_peers" { minPeers = count } else { maxStalled = count }
            case "max_head_age":
                guard let seconds = Double(value), (0...1e9).contains(seconds) else {
                    throw HealthCheck.InvalidQuery(text: "max_head_age must be a number of seconds")
                }
                maxHeadAge = .nanoseconds(Int64(seconds * 1e9))
            default:
                throw HealthCheck.InvalidQuery(text: "the parameters are min_peers, max_head_age and max_stalled")
            }
        }
    }
}
