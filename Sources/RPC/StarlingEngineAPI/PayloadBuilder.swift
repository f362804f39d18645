import Consensus
import EthNode
import EthService
import Gossip
import NIOPosix
import Primitives
import StarlingEthRPC
import StarlingJSONRPC

/// Builds payloads for `engine_getPayload`. It uses a thread pool separate from the chain's, so that it delays no
/// import.
///
///     begin -> empty block -> block with pooled transactions -> better block, … -> fetched or expired
actor PayloadBuilder {
    private struct Draft {
        let id: [UInt8]
        let draft: BlockDraft
        /// The best payload so far, or the build error; nil until the first build has finished.
        var result: Result<BuiltPayload, BuildError>?
        /// Whether a build with the pool's transactions has finished, or the pool was empty.
        var isFull = false
        /// Whether the client has fetched the payload. From then on, the same id returns the same block.
        var isFetched = false
    }

    /// As in go-ethereum (`maxTrackedPayloads`).
    private static let maxDrafts = 10
    /// The interval between attempts to improve a payload.
    private static let pause = Duration.seconds(1)
    /// How long a payload keeps being improved: one beacon chain slot.
    private static let lifetime = Duration.seconds(12)

    private let node: RunningNode
    /// How long an early request waits for the first block with transactions. The consensus client times out after a
    /// second.
    private let patience: Duration
    private var drafts: [Draft] = []

    init(_ node: RunningNode, patience: Duration = .milliseconds(500)) {
        self.node = node
        self.patience = patience
    }

    /// Starts building a payload, unless one with this id exists.
    ///
    /// - Parameter targetGasLimit: the consensus client's target, which overrides the operator's.
    func begin(_ id: [UInt8], _ draft: BlockDraft, targetGasLimit: UInt64?) {
        guard !drafts.contains(where: { $0.id == id }) else { return }
        drafts.append(Draft(id: id, draft: draft))
        if drafts.count > Self.maxDrafts { drafts.removeFirst() }
        Task { await improve(id, draft, targetGasLimit) }
    }

    /// Returns whether a build process with this id exists.
    func contains(_ id: [UInt8]) -> Bool { drafts.contains { $0.id == id } }

    /// Returns the best payload so far, and stops improving it.
    ///
    /// - Throws: `unknownPayload`, or the build error.
    func payload(_ id: [UInt8]) async throws(RPCError) -> BuiltPayload {
        let end = ContinuousClock.now + patience
        while true {
            guard let index = drafts.firstIndex(where: { $0.id == id }) else { throw .unknownPayload }
            let draft = drafts[index]
            if let result = draft.result, draft.isFull || draft.isFetched || ContinuousClock.now >= end {
                drafts[index].isFetched = true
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
        while ContinuousClock.now < end, tried == nil || drafts.last?.id == id,
            drafts.contains(where: { $0.id == id && !$0.isFetched })
        {
            let chain = try? await node.service.chain { ($0.configuration, $0.candidates) }
            guard case (var configuration, let pool)? = chain else { return }
            if let targetGasLimit { configuration.targetGasLimit = targetGasLimit }
            if tried == nil { adopt(await build(draft, [], configuration), for: id) }
            let hashes = pool.map(\.hash)
            if hashes != tried {
                tried = hashes
                if !pool.isEmpty { adopt(await build(draft, pool, configuration), for: id) }
                if let index = drafts.firstIndex(where: { $0.id == id }) { drafts[index].isFull = true }
            }
            try? await Task.sleep(for: Self.pause)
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
        guard let index = drafts.firstIndex(where: { $0.id == id }), !drafts[index].isFetched else { return }
        switch (drafts[index].result, new) {
        case (.success(let old)?, .success(let payload)) where payload.worth <= old.worth: break
        case (.success?, .failure): break
        default: drafts[index].result = new
        }
    }
}
