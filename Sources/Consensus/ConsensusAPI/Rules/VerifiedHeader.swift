public import StarlingKeyValue
public import StarlingPrimitives

/// The result of verifying a header.
public struct VerifiedHeader: Sendable {
    /// The block's author, the fee recipient.
    public var author: Address
    /// Records to store with the block, in the column `consensus`.
    public var records: WriteBatch

    public init(author: Address, records: WriteBatch = WriteBatch()) {
        self.author = author
        self.records = records
    }
}
