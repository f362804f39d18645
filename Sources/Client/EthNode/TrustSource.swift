public import Primitives

/// The fork choice source of a node that can't verify seals.
public enum TrustSource: Hashable, Sendable {
    /// The chain stays at its current head.
    case nobody
    /// The chain that leads to this block is downloaded.
    case block(Hash32)
    /// The latest block that more than half of the peers have is trusted. Not safe against an attacker who controls most of
    /// them.
    case peers
}
