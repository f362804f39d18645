import StarlingBlocks
import StarlingEthNode
package import StarlingJSONRPC
import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

/// A state of a development chain that `evm_revert` can return to.
struct DevelopmentSnapshot {
    let id: UInt64
    let store: any KeyValueReader
    let pool: [PooledTransaction]
    let settings: BlockSettings
    /// The system time at which it was taken.
    let time: Int64
    let head: BlockID
    /// A block in both the snapshot and the chain: the snapshot's head, unless the chain was rewound below it.
    var ancestor: BlockID
}

// Snapshots, rewinds and resets.
extension DevelopmentChain {
    /// The maximum number of snapshots. Each retains the old version of all data that has changed since it was taken.
    private static let maxSnapshots: Int = 10_000

    /// Saves the chain, the pool and the settings. Returns the id for `revert`.
    package func snapshot() async throws(RPCError) -> UInt64 {
        await lock()
        defer { unlock() }
        guard snapshots.count < Self.maxSnapshots else {
            throw .failed("the limit of \(Self.maxSnapshots) snapshots is reached: revert to one of them first")
        }
        let snapshot: DevelopmentSnapshot = DevelopmentSnapshot(
            id: lastSnapshot + 1, store: try node.read { (chain) throws(StorageError) in try chain.store.snapshot() },
            pool: try await node.waiting().map(\.pooled), settings: settings, time: Self.now, head: head.id,
            ancestor: head.id)
        snapshots.append(snapshot)
        lastSnapshot = snapshot.id
        return snapshot.id
    }

    /// Restores a snapshot, and deletes it and all later ones. Returns false if there is no such snapshot.
    func revert(to id: UInt64) async throws(RPCError) -> Bool {
        await lock()
        defer { unlock() }
        guard let index = snapshots.firstIndex(where: { $0.id == id }) else { return false }
        let snapshot: DevelopmentSnapshot = snapshots[index]
        snapshots.removeSubrange(index...)
        try await node.clearPool()
        try await rewind(to: snapshot.ancestor, by: .restore(snapshot.store))
        settings = snapshot.settings
        settings.clock.discount(Self.now - snapshot.time)
        try await updatePool()
        try await node.refillPool(with: snapshot.pool)
        return true
    }

    /// Makes an earlier block the head again, as eth-ape does after each test. Snapshots and settings stay.
    package func rewind(to hash: Hash32) async throws(RPCError) {
        await lock()
        defer { unlock() }
        try await rewind(to: try node.canonicalBlock(hash), by: .rewind(hash))
        await node.pruneJournal()
        try await automine()
    }

    /// Removes the newest blocks with their transactions. The next block differs from the one that it replaces.
    func rollBack(_ depth: UInt64) async throws(RPCError) {
        await lock()
        defer { unlock() }
        let old: ChainHead = head
        guard depth <= old.number else { throw .failed("the depth \(depth) exceeds the chain's height, \(old.number)") }
        guard depth > 0 else { return }
        let ancestor: BlockID = try node.block(old.number - depth)
        try await rewind(to: ancestor, by: .rewind(ancestor.hash))
        await node.pruneJournal()
        settings.randomness = settings.randomness ?? old.hash
    }

    /// Resets the chain to the genesis block. Snapshots, impersonated accounts and the settings of blocks are cleared.
    func restart() async throws(RPCError) {
        await lock()
        defer { unlock() }
        (snapshots, impersonation) = ([], Impersonation())
        try await node.clearPool()
        try await rewind(to: try node.block(0), by: .restart)
        await node.pruneJournal()
        settings = BlockSettings(after: head, coinbase: defaultCoinbase, startsAtHead: startsAtHead, now: Self.now)
        settings.minGasPrice = defaultMinGasPrice
        instanceID = .newInstanceID()
        try await updatePool()
    }

    /// Makes a change that abandons the blocks after `ancestor`, and records it for filters and subscriptions.
    private func rewind(to ancestor: BlockID, by change: DevelopmentChange) async throws(RPCError) {
        rewinds.begin(to: ancestor, removing: try node.blocksWithLogs(after: ancestor.number))
        defer { rewinds.end() }
        for index in snapshots.indices where snapshots[index].ancestor.number > ancestor.number {
            snapshots[index].ancestor = ancestor
        }
        try await apply(change)
    }
}
