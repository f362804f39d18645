public import StarlingEthNode
import StarlingFiles
public import StarlingKeyValue

extension ChainNodeConfiguration {
    /// Keeps a validator from signing a height twice after its database was restored, rewound or lost (docs/guides/recovery.md).
    ///
    /// Call it before each start, once the consensus engine and the peers are configured. It has no effect on other nodes.
    /// The file stays locked until this configuration and the node's service are released.
    ///
    /// - Parameters:
    ///   - directory: where to record the highest signed block. It must not be backed up or restored with the database.
    ///   - store: the node's database.
    ///   - resumeAfter: as `--miner.resume-after`: the operator's assurance that no node has a block above this number.
    ///     `NodeService.resumeSigning()` does the same for a running node.
    /// - Throws: if the file is damaged or can't be written. Also if another node with the same key has locked it.
    public mutating func keepSignedHeight(
        in directory: String, for store: any KeyValueStore, resumeAfter: UInt64? = nil
    )
        throws(SignedHeightError)
    {
        chain.signedHeight = nil
        do {
            let files = try SignedHeightFiles(
                chain, store: store, in: [UserPath.expandingTilde(directory)],
                override: resumeAfter.map { .init(block: $0) })
            if let files, files.record.isLocked { throw SignedHeightError(locked: files.files[0].path) }
            chain.signedHeight = files
        } catch {
            throw SignedHeightError(description: "\(error)")
        }
    }
}

/// The reason why a validator's signed height can't be read or recorded, with the remedy.
public struct SignedHeightError: Error, Sendable, CustomStringConvertible {
    public let description: String
}

extension SignedHeightError {
    package init(locked path: String) {
        description = "another running node uses this validator key, and has locked \(path); stop one of the two"
    }

    package init(unrecorded reason: String) {
        description =
            "\(reason), so the signed height can't be kept; set --miner.height-dir to a writable directory "
            + "outside the data directory"
    }
}
