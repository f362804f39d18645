/// How a node gets its chain, and what it keeps of blocks that it doesn't execute.
public enum SyncMode: String, Hashable, CaseIterable, Sendable {
    /// Only headers, on a chain that isn't executed.
    case headers
    /// Whole blocks with receipts and access lists. A chain that is executed is so from its first block on.
    case full
    /// As `full`, and the state of a recent block from peers, in place of executing all blocks before it.
    case snap
}
