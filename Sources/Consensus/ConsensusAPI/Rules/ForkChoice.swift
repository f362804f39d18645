import StarlingBlocks
import StarlingKeyValue
public import StarlingPrimitives
public import StarlingStorage

/// An engine's input to fork choice (`ChainPort.forkChoice`), with the common fork choice rules.
///
/// Each import gets a copy. It isn't persisted, so the engine must fill it again after a restart.
public struct ForkChoice: Sendable {
    /// The weight of the votes for each block, for `isHeavier`: usually `VoteTally.weights(since:for:)`.
    public var votes: [Hash32: UInt64] = [:]
    /// Any other engine state that the rules need.
    public var state: (any Sendable)?
    /// The block pinned by the engine's last `setHead`; nil after `chooseHead`.
    public package(set) var held: Hash32?

    public init() {}

    /// Whether a branch contains the finalized block and the pinned blocks: the safe one and `held`. False if the store
    /// fails.
    ///
    /// - Complexity: O(1) for a child of a canonical block, else O(blocks since the fork point).
    public func allows(_ candidate: ChainHead, chain: ChainStore) -> Bool {
        do throws(StorageError) {
            var pinned = try chain.newest(.safe)?.number ?? 0
            if let held, try chain.isCanonical(held) { pinned = max(pinned, try chain.number(of: held) ?? 0) }
            guard pinned > 0 else { return true }
            var (hash, header) = (candidate.hash, candidate.header)
            while header.number >= pinned {
                if try chain.isCanonical(hash) { return true }
                guard let parent = try chain.header(header.parentHash) else { break }
                (hash, header) = (header.parentHash, parent)
            }
        } catch {}
        return false
    }

    /// The longest-chain rule, among the branches that pass `allows`. The lower hash breaks ties.
    public func isLonger(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore) -> Bool {
        candidate.isLonger(than: current) && allows(candidate, chain: chain)
    }

    /// The heaviest-chain rule by `votes`, among the branches that pass `allows` (LMD-GHOST; Buterin et al., 2020).
    ///
    /// A vote for a stored block counts for that block and all its ancestors. The branches are compared block by block
    /// from the fork point; if all weights are equal, `isLonger` decides.
    ///
    /// - Complexity: O(1) for a child of `current`, else O(blocks with votes, and their ancestors since the fork
    ///   point).
    public func isHeavier(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore) -> Bool {
        if candidate.header.parentHash == current.hash { return true }
        guard allows(candidate, chain: chain) else { return false }
        do throws(StorageError) {
            guard let (ours, theirs, first) = try Self.branches(candidate, current, chain) else { return false }
            let weights = try weights(from: first, chain, beside: candidate)
            for index in 0..<max(ours.count, theirs.count) {
                let pair = [ours, theirs].map { index < $0.count ? weights[$0[index]] ?? 0 : 0 }
                if pair[0] != pair[1] { return pair[0] > pair[1] }
            }
        } catch {
            return false
        }
        return candidate.isLonger(than: current)
    }

    /// Returns the blocks of two branches after their common ancestor, in ascending order, and the height at which they
    /// start.
    private static func branches(
        _ one: ChainHead, _ other: ChainHead, _ chain: ChainStore
    ) throws(StorageError) -> ([Hash32], [Hash32], first: UInt64)? {
        var tips = [one, other].map { (hash: $0.hash, header: $0.header) }
        var paths: [[Hash32]] = [[], []]
        while tips[0].hash != tips[1].hash {
            let side = tips[0].header.number >= tips[1].header.number ? 0 : 1
            paths[side].append(tips[side].hash)
            let hash = tips[side].header.parentHash
            guard let parent = try chain.header(hash) else { return nil }
            tips[side] = (hash, parent)
        }
        return (paths[0].reversed(), paths[1].reversed(), tips[0].header.number + 1)
    }

    /// Returns the subtree weight of each block at height `first` or above. `candidate` needn't be in the store.
    private func weights(
        from first: UInt64, _ chain: ChainStore, beside candidate: ChainHead
    ) throws(StorageError) -> [Hash32: UInt128] {
        func header(_ hash: Hash32) throws(StorageError) -> Header? {
            hash == candidate.hash ? candidate.header : try chain.header(hash)
        }
        var levels: [UInt64: [Hash32: UInt128]] = [:]
        for (hash, weight) in votes {
            guard let number = try header(hash)?.number, number >= first else { continue }
            levels[number, default: [:]][hash] = UInt128(weight)
        }
        var weights: [Hash32: UInt128] = [:]
        guard let last = levels.keys.max() else { return weights }
        for number in (first...last).reversed() {
            for (hash, weight) in levels.removeValue(forKey: number) ?? [:] {
                weights[hash] = weight
                guard let parent = try header(hash)?.parentHash else { continue }
                levels[number - 1, default: [:]][parent, default: 0] += weight
            }
        }
        return weights
    }
}

extension ChainHead {
    func isLonger(than other: ChainHead) -> Bool { number == other.number ? hash < other.hash : number > other.number }
}
