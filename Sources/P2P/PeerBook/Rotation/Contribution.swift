/// The most valuable kind of data that a peer has contributed, the best last.
///
/// The order is what it costs to pretend: transactions cost fees; new valid blocks need a position in the network where
/// they arrive early.
enum Contribution: UInt8, Comparable, Sendable {
    case nothing
    /// Transactions that were new here, or answers to requests.
    case gossip
    /// Blocks that were new here and valid.
    case blocks

    static func < (left: Contribution, right: Contribution) -> Bool { left.rawValue < right.rawValue }
}
