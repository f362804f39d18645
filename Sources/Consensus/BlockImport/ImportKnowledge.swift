package import StarlingConsensusAPI
package import StarlingPrimitives

/// Results of earlier work on blocks, so that the import doesn't repeat it. The importer trusts them.
package struct ImportKnowledge: Sendable {
    /// Whether the bodies were checked by `BodyRules`.
    package var hasCheckedBodies = false
    /// The results of verifying headers, by block hash.
    package var headers: [Hash32: VerifiedHeader] = [:]
    /// The results of executing blocks that weren't stored.
    package var executions: [BlockExecution] = []
    /// The senders of transactions by transaction hash, for instance from a pool. Each saves a signature recovery,
    /// about 40 microseconds.
    package var senders: [Hash32: Address] = [:]
    /// The access lists that came with blocks, by block hash. They only guide the prefetcher, so they may be wrong.
    var accessLists: [Hash32: [UInt8]] = [:]
    /// The state that the last import on a side branch has kept.
    package var state: KeptState?
    /// The state changes of a block that an earlier import didn't make the head.
    var pendingDiff: PendingDiff?

    package init() {}

    /// For blocks whose bodies were checked by `BodyRules`.
    package static let checkedBodies = {
        var known = ImportKnowledge()
        known.hasCheckedBodies = true
        return known
    }()
}
