package import StarlingFaults

/// The assignment of sentries to validators in the `sentries` topology.
///
/// The first nodes are validators, and each connects only to its two sentries. All other nodes use discovery. With at
/// least three times as many nodes as validators, no sentry serves two validators.
package struct SentryPlan: Sendable {
    private let validatorCount: Int
    /// The sentries, and any further nodes.
    package let publicNodes: Range<Int>

    package init(nodes: Int, validators: Int) throws(Misstatement) {
        guard nodes >= validators + 2 else {
            throw Misstatement(
                "sentries needs at least two nodes that aren't validators; use \(3 * validators) nodes, or fewer signers"
            )
        }
        (validatorCount, publicNodes) = (validators, validators..<nodes)
    }

    /// The sentries of a validator; nil for any other node.
    package func sentries(of node: Int) -> [Int]? {
        node < validatorCount ? [0, 1].map { validatorCount + (2 * node + $0) % publicNodes.count } : nil
    }

    /// The validators that a node is a sentry for.
    package func validators(behind node: Int) -> [Int] {
        (0..<validatorCount).filter { sentries(of: $0)?.contains(node) == true }
    }
}
