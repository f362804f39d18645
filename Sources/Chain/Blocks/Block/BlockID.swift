public import StarlingPrimitives

/// A block by number and hash.
public struct BlockID: Hashable, Sendable {
    /// The block number.
    public var number: UInt64
    /// The block hash.
    public var hash: Hash32

    public init(number: UInt64, hash: Hash32) { (self.number, self.hash) = (number, hash) }
}

extension Block {
    /// Its number and hash.
    package var id: BlockID { BlockID(number: number, hash: hash) }
}
