/// The most valuable kind of data that a peer has contributed, the best last.
///
/// The kinds are ordered by how costly they are to fake: transactions cost fees, and delivering valid blocks first
/// needs a network position where they arrive early.
enum Contribution: UInt8, Comparable, Sendable {
    case nothing
    /// Transactions that this node hadn't seen, or responses to requests.
    case gossip
    /// Valid blocks that this node hadn't seen.
    case blocks

    static func < (left: Contribution, right: Contribution) -> Bool { left.rawValue < right.rawValue }
}
