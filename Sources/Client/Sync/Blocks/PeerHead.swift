public import StarlingPrimitives

/// The head of a peer's chain, as the peer claims. It is unverified, and only decides which peer to ask.
public struct PeerHead: Hashable, Sendable {
    /// The hash of the head.
    public var hash: Hash32
    /// The number of the head; nil if unknown: the Status of eth/68 has none.
    public var number: UInt64?
    /// The total difficulty; nil if unknown: eth/69 has none.
    public var totalDifficulty: UInt256?

    public init(hash: Hash32, number: UInt64? = nil, totalDifficulty: UInt256? = nil) {
        self.hash = hash
        self.number = number
        self.totalDifficulty = totalDifficulty
    }
}
