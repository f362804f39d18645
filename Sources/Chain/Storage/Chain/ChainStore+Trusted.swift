public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP

// Blocks of the `TrustedChain` that aren't imported yet. They have no entry in `numbers`, so the methods that take only
// a hash don't find them.
extension ChainStore {
    /// The hash of the block with this number on the trusted chain; nil if it isn't known, or if the block has joined the
    /// local chain.
    package func trustedHash(_ number: UInt64) throws(StorageError) -> Hash32? { try store.trustedHash(number) }

    /// The header of a block, which needn't be in the local chain.
    public func header(number: UInt64, hash: Hash32) throws(StorageError) -> Header? {
        guard let bytes = try store.encodedHeader(of: BlockID(number: number, hash: hash)) else { return nil }
        do throws(RLPError) { return try Header(rlp: bytes) } catch {
            throw .malformedRecord(.headers, key: Schema.blockKey(number, hash), error)
        }
    }

    /// The body of a block, which needn't be in the local chain.
    public func body(number: UInt64, hash: Hash32) throws(StorageError) -> BlockBody? {
        let key = Schema.blockKey(number, hash)
        guard let bytes = try store.get(key, in: .bodies) else { return nil }
        do throws(RLPError) {
            return try BlockBody(rlp: bytes)
        } catch {
            throw .malformedRecord(.bodies, key: key, error)
        }
    }

    /// Whether a block, which needn't be in the local chain, has a record in a column.
    package func hasRecord(in column: Column, number: UInt64, hash: Hash32) throws(StorageError) -> Bool {
        try store.get(Schema.blockKey(number, hash), in: column) != nil
    }

    /// The hashes of the trusted chain from `number` on, without gaps, in one scan.
    package func trustedHashes(from number: UInt64, limit: Int) throws(StorageError) -> [Hash32] {
        try store.consecutiveHashes(in: .trusted, from: number, limit: limit)
    }
}

extension WriteBatch {
    /// Makes a block of the trusted chain canonical. Its header must already be stored.
    ///
    /// - Parameter transactions: the block's transactions, to index; empty if its body isn't stored.
    public mutating func putCanonical(
        _ header: Header, hash: Hash32, totalDifficulty: UInt256, transactions: [Transaction]
    ) {
        let number = Schema.numberKey(header.number)
        put(.numbers, hash.bytes, number)
        put(totalDifficulty: totalDifficulty, header.number, hash)
        put(canonical: hash, number: header.number, transactions)
        delete(.trusted, number)
    }

    /// Removes a block from the canonical chain.
    ///
    /// - Parameter transactions: the block's transactions, to remove from the index; empty if its body isn't stored.
    public mutating func deleteCanonical(_ number: UInt64, transactions: [Transaction]) {
        delete(.canonical, Schema.numberKey(number))
        for transaction in transactions { delete(.transactions, transaction.hash.bytes) }
    }
}
