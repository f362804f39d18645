public import Primitives

/// Where a node learns which blocks of a chain to trust, if it can't check seals.
public enum TrustSource: Hashable, Sendable {
    /// The chain stays at the block where it is.
    case nobody
    /// The chain that leads to this block is downloaded.
    case block(Hash32)
    /// The latest block that more than half of the peers have is trusted. Not safe against an attacker who controls most of
    /// them.
    case peers
}
