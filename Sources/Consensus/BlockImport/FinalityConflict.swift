import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

/// Two final blocks at one height. It proves that too many validators are faulty, or have lost their data.
package struct FinalityConflict: Hashable, Sendable, CustomStringConvertible {
    package let number: UInt64
    package let local: Hash32
    package let other: Hash32
    package let otherTimestamp: UInt64
    /// The validators whose seals are in both headers, in ascending order.
    package let signers: [Address]

    /// Compares a final block, whose ancestors are stored, with the finalized chain. Returns nil if they are
    /// consistent.
    ///
    /// - Complexity: O(its distance above the finalized block).
    init?(_ header: Header, in chain: ChainStore) throws(StorageError) {
        guard let finalized = try chain.newest(.finalized) else { return nil }
        var theirs = header
        while theirs.number > finalized.number {
            guard let parent = try chain.header(theirs.parentHash) else { return nil }
            theirs = parent
        }
        guard let ours = try chain.header(number: theirs.number), ours.hash != theirs.hash else { return nil }
        number = theirs.number
        local = ours.hash
        other = theirs.hash
        otherTimestamp = theirs.timestamp
        signers = ours.bftSealers.intersection(theirs.bftSealers).sorted()
    }

    package var description: String {
        let culprits = signers.isEmpty ? "" : ", both signed by " + signers.map(\.checksummed).joined(separator: ", ")
        return "conflicting final blocks at height \(number): \(local) here and \(other) on another node\(culprits); "
            + "stop the validators, choose one branch, and rewind the other's nodes (docs/guides/recovery.md)"
    }
}
