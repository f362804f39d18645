import StarlingBlocks
import StarlingEthNode
package import StarlingJSONRPC
import StarlingSansIO
import StarlingSync

extension JSON {
    /// A sync phase, in the style of Erigon's and reth's stages. An unknown rate or remaining time is omitted.
    fileprivate static func phase(_ phase: SyncPhase) -> JSON {
        var members = [
            Member("name", .string(phase.kind.rawValue)), Member("block", .quantity(phase.done)),
            Member("total", .quantity(phase.total)),
        ]
        if let rate = phase.rate { members.append(Member("blocksPerSecond", .double(rate))) }
        if let left = phase.remaining { members.append(Member("secondsLeft", .double(left.inSeconds.rounded()))) }
        return .object(members)
    }
}

extension ChainSnapshot {
    /// The result of `eth_syncing`.
    fileprivate func syncing(_ progress: DownloadProgress, start: UInt64) -> JSON {
        var members: [JSON.Member] = [
            JSON.Member("startingBlock", .quantity(start)), JSON.Member("currentBlock", .quantity(progress.current)),
            JSON.Member("highestBlock", .quantity(progress.target)),
        ]
        if let stage = sync.stage { members.append("stage", .string(stage.rawValue)) }
        if let pivot = sync.pivot { members.append("pivotBlock", .quantity(pivot)) }
        if let warning = sync.warning { members.append("waitingFor", .string(warning)) }
        if !phases.isEmpty { members.append("stages", .array(phases.map(JSON.phase))) }
        return .object(members)
    }
}

/// `eth_syncing`, which differs between the public port and the Engine API's port.
package enum SyncingMethod {
    /// - Parameter reportsBackfill: whether history backfill counts as syncing. It doesn't on the Engine API's port,
    ///   because consensus clients treat any result but false as a node that can't validate blocks.
    package static func method(reportsBackfill: Bool) -> RPCMethod {
        RPCMethod("eth_syncing", [], "Returns the sync progress, or false if the node isn't syncing.") {
            (context, _) async throws(RPCError) in
            let chain = try await context.snapshot().chain
            let backfill = reportsBackfill && !chain.sync.isBackfillResumed ? chain.bodies : nil
            guard let sync = chain.status.sync ?? backfill ?? chain.behind else { return false }
            let start = context.syncStart.note(sync.current) ?? sync.current
            return chain.syncing(sync, start: start)
        }
    }
}

extension RPCMethod {
    package static let ethNode: [RPCMethod] = [
        RPCMethod("eth_chainId", [], "Returns the chain id used to sign transactions.", work: .point) {
            (chain: ChainReader, _) in .quantity(chain.config.chainID)
        },
        RPCMethod("eth_blockNumber", [], "Returns the number of the latest block.", work: .point) {
            (chain, _) throws(RPCError) in
            // During a sync, this isn't the newest header.
            guard let latest = try BlockSelector.latest.blockID(in: chain) else {
                throw .internalError("the head block isn't in the database")
            }
            return .quantity(latest.number)
        },
        SyncingMethod.method(reportsBackfill: true),
        RPCMethod("eth_mining", [], "Returns whether the node produces blocks.") {
            (context, _) async throws(RPCError) in
            .bool(await context.node.development?.isAutomining ?? context.node.profile.isSealing)
        },
        RPCMethod("eth_hashrate", [], "Always returns zero, because blocks are sealed with signatures.") {
            (_, _) async throws(RPCError) in .quantity(0)
        },
    ]
}
