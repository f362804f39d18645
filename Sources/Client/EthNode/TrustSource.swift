public import StarlingPrimitives

/// The fork choice source of a node that can't verify seals.
public enum TrustSource: Hashable, Sendable {
    /// The node picks no sync target itself. The head moves only on request, for example from a consensus client.
    case nobody
    /// The node syncs to this checkpoint block.
    case block(Hash32)
    /// The node syncs to the latest block that more than half of its peers have. This isn't safe against an attacker
    /// who controls most of them.
    case peers
}
