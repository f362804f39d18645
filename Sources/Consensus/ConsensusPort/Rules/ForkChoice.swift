import Chain
import KeyValue
public import Primitives
public import Storage

/// What a driver tells its rules for the choice between branches (`ChainPort.forkChoice`), and the usual ways to choose.
///
/// Each import gets a copy. It is in memory only: after a restart the driver fills it again.
public struct ForkChoice: Sendable {
    /// The weight of the votes for each block, for `isHeavier`: usually `VoteTally.weights(since:for:)`.
    public var votes: [Hash32: UInt64] = [:]
    /// Anything else that the rules should know of the driver.
    public var state: (any Sendable)?
    /// The block of the driver's last `setHead`; nil after `chooseHead`.
    public package(set) var held: Hash32?

    /// Stands for "the block that the rules prefer" in the request and the response of `ChainPort.chooseHead`.
    public static let preferred = Hash32(filledBy: { _ = $0.initializeMemory(as: UInt8.self, repeating: 0xff) })

    public init() {}

    /// Whether a branch has all blocks that the driver has decided on: the finalized one, the safe one, and `held`. False if the
    /// store fails.
    ///
    /// - Complexity: O(1) for a child of a canonical block, else O(blocks since the branch left the chain).
    public func allows(_ candidate: ChainHead, chain: ChainStore) -> Bool {
        do throws(StorageError) {
            var decided = try chain.newest(.safe)?.number ?? 0
            if let held, try chain.isCanonical(held) { decided = max(decided, try chain.number(of: held) ?? 0) }
            guard decided > 0 else { return true }
            var (hash, header) = (candidate.hash, candidate.header)
            while header.number >= decided {
                if try chain.isCanonical(hash) { return true }
                guard let parent = try chain.header(header.parentHash) else { break }
                (hash, header) = (header.parentHash, parent)
            }
        } catch {}
        return false
    }

    /// The longest chain after the last block that the driver has decided on; of two equally long ones, that with the lower hash.
    public func isLonger(_ candidate: ChainHead, than current: ChainHead, chain: ChainStore) -> Bool {
        candidate.isLonger(than: current) && allows(candidate, chain: chain)
    }

    /// The heaviest chain by `votes` after the last block that the driver has decided on (LMD-GHOST; Buterin et al., 2020).
    ///
    /// A vote counts for its block and all ancestors, if the block is in the store. The branches are compared block by block from
    /// where they part; if all weights are equal, `isLonger` decides.
    ///
    /// - Complexity: O(1) for a child of `current`, else O(blocks with votes, and their ancestors since the branches parted).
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

    /// The blocks of two branches after their common ancestor, ascending, and the number of the first ones.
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

    /// The weight of each block from a number on, with that of its descendants. `candidate` needn't be in the store.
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
