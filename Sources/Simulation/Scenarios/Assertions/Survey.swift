package import Primitives

/// The result of one poll of all nodes of a network, by node index.
package struct Survey: Sendable {
    package struct Reading: Sendable {
        package let height: UInt64
        /// The newest block that the consensus has declared final; nil if it declares none.
        package let final: UInt64?
        package let peers: Int
        package let pool: Int
        /// The node's canonical block hashes at the heights of `Survey.heads`.
        package var hashes: [UInt64: Hash32] = [:]

        package init(height: UInt64, final: UInt64?, peers: Int, pool: Int) {
            (self.height, self.final, self.peers, self.pool) = (height, final, peers, pool)
        }
    }

    package var readings: [Int: Reading] = [:]
    /// The nodes that should respond but don't. Nodes that were stopped or paused on purpose are neither here nor in
    /// `readings`.
    package var silent: Set<Int> = []
    /// Whether a node was stopped or paused on purpose.
    package var hasAbsentNodes: Bool = false

    package init() {}

    package var highest: UInt64 { readings.values.map(\.height).max() ?? 0 }
    package var lowest: UInt64 { readings.values.map(\.height).min() ?? 0 }

    /// The heights of all heads up to a height.
    package func heads(upTo height: UInt64) -> [UInt64] {
        Set(readings.values.map(\.height)).filter { $0 <= height }.sorted()
    }
}
