/// How a node syncs, and which data it keeps for blocks that it doesn't execute.
public enum SyncMode: String, Hashable, CaseIterable, Sendable {
    /// Downloads only headers, and executes no blocks.
    case headers
    /// Whole blocks with receipts and access lists. An executing node executes every block from genesis.
    case full
    /// As `full`, but downloads the state of a recent block instead of executing the blocks before it.
    case snap
}
