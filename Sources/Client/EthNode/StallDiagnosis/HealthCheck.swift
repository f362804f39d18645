package import StarlingNodeCore
package import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The rules of `GET /health`: whether a node has enough peers and a recent head, and its transactions get mined. They are
/// a pure function of the node's snapshots.
package struct HealthCheck: Sendable {
    /// The limits of a healthy node.
    package struct Thresholds: Sendable, Equatable {
        package var minPeers: Int
        package var maxHeadAge: Duration
        /// The tolerated number of senders with a stalled local transaction.
        package var maxStalled: Int = 0
    }

    /// The `maxHeadAge` of a chain that has blocks only on demand.
    private static let unlimited: Duration = .seconds(1_000_000_000)

    /// The time without a fork choice update after which the consensus client counts as missing.
    package static let maxForkchoiceAge: Duration = .seconds(60)

    package var thresholds: Thresholds
    /// The time since the last `engine_forkchoiceUpdated`, or since the start; nil without the Engine API.
    package var forkchoiceAge: Duration?
    /// A description of the database corruption that a read has found, if any.
    package var damage: String?
    package let node: NodeSnapshot
    package let chain: ChainSnapshot
    private let now: Instant

    /// - Parameter now: the Unix time.
    package init(_ node: NodeSnapshot, _ chain: ChainSnapshot, now: Instant) {
        // A node that produces blocks may be the only one.
        thresholds = Thresholds(
            minPeers: chain.stallFacts.sealer == nil ? 1 : 0, maxHeadAge: chain.stallFacts.maxHeadAge ?? Self.unlimited)
        self.node = node
        self.chain = chain
        self.now = now
    }

    /// The time since the head's timestamp.
    package var headAge: Duration { max(.zero, now - Instant(unixSeconds: chain.status.head.timestamp)) }

    /// The problem with a missing or lagging state, if any. A lag of one block is tolerated, because a downloaded block
    /// may be stored just before it is executed.
    private var missingState: String? {
        guard chain.isExecuting else { return nil }
        guard let block = chain.stateBlock else {
            return "the node has no state yet, so it can't execute blocks or calls"
        }
        let head = chain.status.head.number
        return block + 1 < head ? "the state is at block \(block), \(head - block) blocks behind the head" : nil
    }

    /// The problems, a sentence each; empty if the node is healthy.
    package var reasons: [String] {
        var reasons = chain.stallFacts.storeFailure.map { ["\($0)"] } ?? []
        let conflict = chain.conflict.flatMap { now < $0.until ? $0.text : nil }
        reasons += [damage, conflict, chain.stallFacts.awaitedEvidence].compactMap(\.self)
        if let forkchoiceAge, forkchoiceAge >= Self.maxForkchoiceAge {
            reasons.append(
                "no consensus client has set the head for \(forkchoiceAge.components.seconds) s: "
                    + "check that one is running, synced, and connected to the Engine API")
        }
        if let missingState { reasons.append(missingState) }
        let peerCount = node.status.peerCount
        if peerCount < thresholds.minPeers {
            reasons.append(
                "\(peerCount) \(peerCount == 1 ? "peer" : "peers"), at least \(thresholds.minPeers) required")
        }
        // Peers may admit the node without its credential.
        if peerCount == 0, let expiry = node.credentialExpiry, expiry <= now.unixSeconds {
            reasons.append("this node's credential expired on \(UnixDate(expiry))")
        }
        if headAge > thresholds.maxHeadAge {
            let seconds = thresholds.maxHeadAge.inSeconds
            let limit = Int(exactly: seconds).map { "\($0)" } ?? "\(seconds)"
            let age = headAge < .seconds(3_600) ? "\(Int64(headAge.inSeconds)) s" : SyncPhase.words(headAge)
            reasons.append("the head is \(age) old, at most \(limit) s allowed")
        }
        if chain.transactions.undeliveredLocals.count > thresholds.maxStalled,
            let warning = chain.transactions.stallWarning
        {
            reasons.append(warning)
        }
        // Stalled backfill doesn't count, because a node without old history can still serve its clients.
        if chain.sync.isHeadStalled, let warning = chain.sync.warning { reasons.append(warning) }
        if let warning = chain.forkMismatch { reasons.append(warning) }
        // Other nodes' claims must not take a working node out of service, so a missed fork is reported only if the
        // node is already unhealthy or has no peers.
        if !reasons.isEmpty || peerCount == 0, chain.stallFacts.hasMissedFork,
            let warning = chain.stallFacts.forkWarning
        {
            reasons.append(warning)
        }
        return reasons
    }
}
