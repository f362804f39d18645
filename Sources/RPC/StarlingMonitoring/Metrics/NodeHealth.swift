import Chain
import EthNode
import KeyValue
import NodeCore
import Reach
import SansIO
import StarlingJSONRPC
import Storage
import Sync

/// The answer of `GET /health`: whether the node has enough peers and a recent head, and its transactions get mined.
struct NodeHealth: Sendable {
    /// What counts as healthy.
    struct Thresholds: Sendable, Equatable {
        var minPeers: Int
        var maxHeadAge: Duration
        /// The tolerated number of senders with a stalled local transaction.
        var maxStalled: Int = 0

        /// The defaults. A node that makes blocks may be the only one, so it needs no peers. The head may be ten block
        /// periods old, and always a minute. With period 0 blocks are made only for transactions, so the age says
        /// nothing.
        init(_ profile: NodeProfile) {
            minPeers = profile.isSealing ? 0 : 1
            let period = profile.period ?? 12
            maxHeadAge = period == 0 ? .seconds(1_000_000_000) : .seconds(max(60, 10 * Int64(min(period, 1 << 26))))
        }
    }

    /// A query with an unknown parameter or value, and a sentence that says which.
    struct InvalidQuery: Error {
        let text: String
    }

    var thresholds: Thresholds
    let peerCount: Int
    let chain: ChainStatus
    let transactions: TransactionActivity
    let sync: SyncStatus
    /// A node that others can't reach is healthy too.
    let reach: ReachStatus?
    /// Why the database can't be written; nil if it can.
    let storeFailure: StorageError?
    /// Unix time.
    let now: Instant

    init(_ node: NodeSnapshot, _ chain: ChainSnapshot, _ profile: NodeProfile, now: Instant) {
        thresholds = Thresholds(profile)
        peerCount = node.status.peerCount
        self.chain = chain.status
        transactions = chain.transactions
        (sync, reach) = (chain.sync, node.reach)
        storeFailure = chain.stallFacts.storeFailure
        self.now = now
    }

    /// The time since the head's timestamp.
    var headAge: Duration { max(.zero, now - Instant(unixSeconds: chain.head.timestamp)) }

    /// What is wrong, a sentence each; empty if the node is healthy.
    var reasons: [String] {
        var reasons = storeFailure.map { ["\($0)"] } ?? []
        if peerCount < thresholds.minPeers {
            reasons.append(
                "\(peerCount) \(peerCount == 1 ? "peer" : "peers"), at least \(thresholds.minPeers) required")
        }
        if headAge > thresholds.maxHeadAge {
            let seconds = thresholds.maxHeadAge.inSeconds
            let limit = Int(exactly: seconds).map { "\($0)" } ?? "\(seconds)"
            reasons.append("the head is \(Int64(headAge.inSeconds)) s old, at most \(limit) s allowed")
        }
        if transactions.stalledLocals.count > thresholds.maxStalled, let warning = transactions.stallWarning {
            reasons.append(warning)
        }
        // A node without old history serves its clients all the same.
        if sync.isHeadStalled, let warning = sync.warning { reasons.append(warning) }
        return reasons
    }

    var json: JSON {
        [
            "healthy": .bool(reasons.isEmpty), "reasons": .array(reasons.map { .string($0) }),
            "peers": .number("\(peerCount)"), "minPeers": .number("\(thresholds.minPeers)"),
            "headNumber": .number("\(chain.head.number)"), "headAgeSeconds": .double(headAge.inSeconds),
            "maxHeadAgeSeconds": .double(thresholds.maxHeadAge.inSeconds), "syncing": .bool(chain.sync != nil),
            "stalledTransactions": .number("\(transactions.stalledCount)"), "reach": .optional(reach) { .reach($0) },
        ]
    }
}

extension NodeHealth.Thresholds {
    /// Replaces the defaults with the parameters of a query: `min_peers` and `max_stalled`, numbers, and `max_head_age`, in seconds.
    mutating func apply(_ parameters: [(name: String, value: String)]) throws(NodeHealth.InvalidQuery) {
        for (name, value) in parameters {
            switch name {
            case "min_peers", "max_stalled":
                guard let count = Int(value), count >= 0 else {
                    throw NodeHealth.InvalidQuery(text: "\(name) must be a non-negative integer")
                }
                if name == "min_peers" { minPeers = count } else { maxStalled = count }
            case "max_head_age":
                guard let seconds = Double(value), (0...1e9).contains(seconds) else {
                    throw NodeHealth.InvalidQuery(text: "max_head_age must be a number of seconds")
                }
                maxHeadAge = .nanoseconds(Int64(seconds * 1e9))
            default:
                throw NodeHealth.InvalidQuery(text: "the parameters are min_peers, max_head_age and max_stalled")
            }
        }
    }
}
