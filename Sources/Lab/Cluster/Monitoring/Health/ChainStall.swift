/// A chain that has stopped producing blocks.
package struct ChainStall: Codable, Sendable, Equatable, CustomStringConvertible {
    /// The number of the last block.
    let height: UInt64
    /// The time since that block.
    let seconds: Int
    /// The cause as a clause, such as "QBFT needs 3 of 4 validators, but only 2 are running (node3-4 stopped)".
    let cause: String

    package var description: String { "Chain stalled at block \(height) for \(seconds) s: \(cause)" }
}
