import NIOPosix
import StarlingEngines
import StarlingEthNode
import StarlingEthRPC
import StarlingEthRuntime
import StarlingGossip
import StarlingJSONRPC
import StarlingPrimitives

/// Builds payloads for `engine_getPayload`. It uses a thread pool separate from the chain's, so that it delays no
/// import.
///
///     begin -> empty block -> block with pooled transactions -> better block, … -> fetched or expired
actor PayloadBuilder {
    private struct BuildJob {
        let id: [UInt8]
        let draft: BlockDraft
        /// The best payload so far, or the build error; nil until the first build has finished.
        var result: Result<BuiltPayload, BuildError>?
        /// Whether a build with the pool's transactions has finished, or the pool was empty.
        var hasTriedPool = false
        /// Whether the client has fetched the payload. From then on, the same id returns the same block.
        var isFetched = false
    }

    /// As in go-ethereum (`maxTrackedPayloads`).
    private static let maxJobs = 10
    /// The interval between attempts to improve a payload.
    private static let rebuildInterval = Duration.seconds(1)
    /// How long a payload keeps being improved: one beacon chain slot.
    private static let lifetime = Duration.seconds(12)

    private let node: RunningNode
    /// How long an early request waits for the first block with transactions. The consensus client times out after a
    /// second.
    private let firstBuildWait: Duration
    private var jobs: [BuildJob] = []

    init(_ node: RunningNode, firstBuildWait: Duration = .milliseconds(500)) {
        self.node = node
        self.firstBuildWait = firstBuildWait
    }

    /// Starts building a payload, unless one with this id exists.
    ///
    /// - Parameter targetGasLimit: the consensus client's target, which overrides the operator's.
    func begin(_ id: [UInt8], _ draft: BlockDraft, targetGasLimit: UInt64?) {
        guard !jobs.contains(where: { $0.id == id }) else { return }
        jobs.append(BuildJob(id: id, draft: draft))
        if jobs.count > Self.maxJobs { jobs.removeFirst() }
        Task { await improve(id, draft, targetGasLimit) }
    }

    /// Returns whether a build process with this id exists.
    func contains(_ id: [UInt8]) -> Bool { jobs.contains { $0.id == id } }

    /// Returns the best payload so far, and stops improving it.
    ///
    /// - Throws: `unknownPayload`, or the build error.
    func payload(_ id: [UInt8]) async throws(RPCError) -> BuiltPayload {
        let end = ContinuousClock.now + firstBuildWait
        while true {
            guard let index = jobs.firstIndex(where: { $0.id == id }) else { throw .unknownPayload }
            let job = jobs[index]
            if let result = job.result, job.hasTriedPool || job.isFetched || ContinuousClock.now >= end {
                jobs[index].isFetched = true
                do throws(BuildError) { return try result.get() } catch { throw .failed("\(error)") }
            }
            guard (try? await Task.sleep(for: .milliseconds(5))) != nil else {
                throw .internalError("the call was given up")
            }
        }
    }

    private func improve(_ id: [UInt8], _ draft: BlockDraft, _ targetGasLimit: UInt64?) async {
        let end = ContinuousClock.now + Self.lifetime
        var tried: [Hash32]?
        // Only the newest payload keeps being improved: a client that has requested it is unlikely to fetch older ones.
        while ContinuousClock.now < end, tried == nil || jobs.last?.id == id,
            jobs.contains(where: { $0.id == id && !$0.isFetched })
        {
            let chain = try? await node.service.chain { ($0.configuration, $0.candidates) }
            guard case (var configuration, let pool)? = chain else { return }
            if let targetGasLimit { configuration.targetGasLimit = targetGasLimit }
            if tried == nil { adopt(await build(draft, [], configuration), for: id) }
            let hashes = pool.map(\.hash)
            if hashes != tried {
                tried = hashes
                if !pool.isEmpty { adopt(await build(draft, pool, configuration), for: id) }
                if let index = jobs.firstIndex(where: { $0.id == id }) { jobs[index].hasTriedPool = true }
            }
            try? await Task.sleep(for: Self.rebuildInterval)
        }
    }

    private nonisolated func build(
        _ draft: BlockDraft, _ pool: [PoolEntry], _ configuration: EthConfiguration
    ) async -> Result<BuiltPayload, BuildError> {
        let chain = node.chain
        let result = try? await NIOThreadPool.singleton.runIfActive {
            Result { () throws(BuildError) in try BuiltPayload(draft, of: pool, chain, configuration) }
        }
        return result ?? .failure(.queueFull)
    }

    /// Replaces the payload if the new one is better, unless the client has already fetched it.
    private func adopt(_ new: Result<BuiltPayload, BuildError>, for id: [UInt8]) {
        guard let index = jobs.firstIndex(where: { $0.id == id }), !jobs[index].isFetched else { return }
        switch (jobs[index].result, new) {
        case (.success(let old)?, .success(let payload)) where payload.rank <= old.rank: break
        case (.success?, .failure): break
        default: jobs[index].result = new
        }
    }
}
