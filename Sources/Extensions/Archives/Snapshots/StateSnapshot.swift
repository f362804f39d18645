package import StarlingBlocks
package import StarlingPrimitives

/// A file with the state of one block, as `snap` responses with their range proofs (docs/specs/state-snapshot.md).
///
/// The two entry points are `export(from:block:to:progress:)` and `import(_:into:progress:)`. Both block the calling thread, and
/// their memory doesn't grow with the state. A value of this type describes a file, or the part of it that was processed so far.
package struct StateSnapshot: Hashable, Sendable {
    /// A pass over the state.
    package enum Phase: String, Sendable {
        case exporting, verifying, importing
        /// The verified state is replacing the stored one. This phase can't be interrupted, and has no share.
        case activating
    }

    /// Called after each record with the share of the phase that is done, from 0 to 1. Returns whether to continue.
    package typealias Progress = (_ phase: Phase, _ share: Double, _ soFar: StateSnapshot) -> Bool

    package let genesisHash: Hash32
    package let block: BlockID
    package let root: Hash32
    package internal(set) var accounts: Int = 0
    package internal(set) var slots: Int = 0
    /// The uncompressed size.
    package internal(set) var byteCount: Int = SnapshotFormat.headerBytes
}
