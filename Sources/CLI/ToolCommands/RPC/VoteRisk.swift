import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives

/// A warning that a change of the validators would leave too few of them running, or none to spare.
struct VoteRisk {
    /// Whether the quorum would depend on a validator that hasn't proposed a recent block.
    let mayHalt: Bool
    let text: String

    /// Returns nil if the changes are safe, or have no effect.
    ///
    /// - Parameters:
    ///   - changes: the new vote and the node's pending ones; true adds an address.
    ///   - active: the addresses that have proposed a recent block.
    init?(changes: [Address: Bool], validators: Set<Address>, active: Set<Address>, isClique: Bool) {
        func quorum(_ set: Set<Address>) -> Int { isClique ? set.count / 2 + 1 : BFTExtraData.quorum(of: set.count) }
        let running = active.intersection(validators)
        func margin(_ set: Set<Address>) -> Int { set.intersection(running).count - quorum(set) }
        // Votes pass in any order. In the worst one, inactive validators are removed last.
        let after = validators.union(changes.filter(\.value).keys).filter {
            changes[$0] != false || !running.contains($0)
        }
        guard after != validators, !after.isEmpty, margin(after) < min(1, max(0, margin(validators))) else {
            return nil
        }
        let unproven = after.subtracting(running).sorted().map(\.checksummed).joined(separator: ", ")
        mayHalt = margin(after) < 0
        text =
            "if this node's votes pass, the quorum is \(quorum(after)) of \(after.count) validators, and "
            + "\(after.intersection(running).count) of them proposed a recent block. "
            + (mayHalt
                ? "Without a quorum the chain halts, and no vote can undo the change."
                : "One more failure could halt the chain.")
            + (unproven.isEmpty ? "" : " Check that a synced node is running with the key of \(unproven).")
    }
}
