public import StarlingNodeRecord

/// A filter that decides from a node's record (ENR) whether to dial it, for example by its chain or protocols.
///
/// Without a filter, a wrong network is noticed only after a TCP connection and two handshakes, while the peer holds a
/// slot.
public protocol CandidateFilter: Sendable {
    /// Returns the reason not to dial the node, or nil to allow the dial. `record` is nil for most unverified addresses
    /// learned from peers.
    func refusal(of record: NodeRecord?) -> CandidateRefusal?
}

/// The reason why a candidate is not dialed.
public enum CandidateRefusal: String, CaseIterable, Hashable, Sendable {
    /// The candidate is the local node.
    case isSelf
    /// The candidate has no TCP port, or an unusable address.
    case notDialable
    /// Its record advertises a different chain or an incompatible fork.
    case wrongFork
    /// Its record advertises no Ethereum chain.
    case notEthereum
    /// The node is banned.
    case banned
    /// Its id has less proof of work than `PeerLimits.minNodeIDWork` requires.
    case insufficientWork
    /// The candidate is an unverified address from a peer, and that peer's quota or the quota of all peers is
    /// exhausted.
    case hearsayFull
}
