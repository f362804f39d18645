import StarlingStorage

extension HistoryManifest.File {
    /// Whether the file's last block is canonical; nil if the chain doesn't reach it.
    func isCanonical(in chain: ChainStore) throws -> Bool? {
        try chain.canonicalHash(blocks.upperBound - 1).map { $0 == lastHash }
    }
}

extension HistoryManifest {
    /// Returns the files that make a file of another manifest redundant; nil if this manifest lacks any of its content.
    ///
    /// Publishers and holders delete a file or a shard only when they store its replacements.
    func replacements(for old: File, isSnapshot: Bool, chain: ChainStore) throws -> [File]? {
        let candidates =
            isSnapshot
            ? [snapshot].compactMap(\.self).filter { $0.blocks.lowerBound >= old.blocks.lowerBound }
            : files.filter { $0.blocks.overlaps(old.blocks) }
        let covered = candidates.reduce(0) { $0 + $1.blocks.clamped(to: old.blocks).count }
        guard isSnapshot ? !candidates.isEmpty : covered == old.blocks.count else { return nil }
        // The same block numbers on another branch replace nothing, unless the local chain confirms that branch.
        let areOnBranch = try candidates.allSatisfy { new in
            try new.isCanonical(in: chain)
                ?? (new.blocks.upperBound != old.blocks.upperBound || new.lastHash == old.lastHash)
        }
        return areOnBranch ? candidates : nil
    }
}
