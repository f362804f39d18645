import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

// The records that locate blocks, for `ChainStore` and for readers of a snapshot. The head implies a canonical hash for each
// number up to its own, and each hash in `canonical`, `numbers` or `trusted` implies a header.
extension KeyValueReader {
    func headHash() throws(StorageError) -> Hash32? {
        try Self.hash(try get(Schema.headKey, in: .metadata), at: Schema.headKey, in: .metadata)
    }

    /// The head of the canonical chain; nil before the genesis block is written.
    func headBlock() throws(StorageError) -> BlockID? {
        while let hash = try headHash() {
            let record = try get(hash.bytes, in: .numbers) { (store) throws(StorageError) in
                try store.headHash() == hash
            }
            if let number = try Self.number(record, at: hash.bytes, in: .numbers) {
                return BlockID(number: number, hash: hash)
            }
        }
        return nil
    }

    func number(of hash: Hash32) throws(StorageError) -> UInt64? {
        try Self.number(try get(hash.bytes, in: .numbers), at: hash.bytes, in: .numbers)
    }

    /// The canonical block with this number; nil if the number is above the head.
    func canonicalBlock(_ number: UInt64) throws(StorageError) -> BlockID? {
        let key = Schema.numberKey(number)
        let record = try get(key, in: .canonical) { (store) throws(StorageError) in
            try store.headBlock().map { number <= $0.number } ?? false
        }
        return try Self.hash(record, at: key, in: .canonical).map { BlockID(number: number, hash: $0) }
    }

    func isCanonical(_ block: BlockID) throws(StorageError) -> Bool { try canonicalBlock(block.number) == block }

    /// The hashes of the canonical blocks from `number` on, in one scan. There are fewer than `limit` only at the head.
    func canonicalHashes(from number: UInt64, limit: Int) throws(StorageError) -> [Hash32] {
        let hashes = try consecutiveHashes(in: .canonical, from: number, limit: limit)
        // This throws if the scan has ended at a hole.
        if hashes.count < limit { _ = try canonicalBlock(number &+ UInt64(hashes.count)) }
        return hashes
    }

    func trustedHash(_ number: UInt64) throws(StorageError) -> Hash32? {
        let key = Schema.numberKey(number)
        return try Self.hash(try get(key, in: .trusted), at: key, in: .trusted)
    }

    /// Scans `canonical` or `trusted` up to the first number that it lacks.
    func consecutiveHashes(in column: Column, from number: UInt64, limit: Int) throws(StorageError) -> [Hash32] {
        var hashes: [Hash32] = []
        try visit(column, from: Schema.numberKey(number), limit: limit) { (key, value) throws(StorageError) in
            guard key.count == 8, value.count == Hash32.byteCount else { throw .malformedRecord(column, key: key) }
            guard UInt64(bigEndian: key.loadUnaligned(as: UInt64.self)) == number &+ UInt64(hashes.count) else {
                return false
            }
            hashes.append(value.loadUnaligned(as: Hash32.self))
            return true
        }
        return hashes
    }

    /// The header's RLP; nil if the block is unknown.
    func encodedHeader(of block: BlockID) throws(StorageError) -> [UInt8]? {
        try get(Schema.blockKey(block.number, block.hash), in: .headers) { (store) throws(StorageError) in
            if try store.number(of: block.hash) == block.number { return true }
            return try store.isCanonical(block) ? true : try store.trustedHash(block.number) == block.hash
        }
    }

    func historyStart() throws(StorageError) -> UInt64 {
        try Self.number(try get(Schema.historyKey, in: .metadata), at: Schema.historyKey, in: .metadata) ?? 0
    }

    func firstCompleteBlock() throws(StorageError) -> UInt64 {
        max(try historyStart(), try HistoryGaps(self)?.end ?? 0)
    }

    /// A block's body or receipts. A canonical block of the complete history must have its body, and its receipts if its kept
    /// state was computed from its parent's.
    func history(in column: Column, of block: BlockID) throws(StorageError) -> [UInt8]? {
        try get(Schema.blockKey(block.number, block.hash), in: column) { (store) throws(StorageError) in
            guard try block.number >= store.firstCompleteBlock(), try store.isCanonical(block) else { return false }
            return column == .bodies ? true : try StateRecord(of: block, in: store)?.parent.isZero == false
        }
    }

    private static func hash(_ record: [UInt8]?, at key: [UInt8], in column: Column) throws(StorageError) -> Hash32? {
        guard let record else { return nil }
        guard let hash = Hash32(record) else { throw .malformedRecord(column, key: key, .invalidValue) }
        return hash
    }

    private static func number(_ record: [UInt8]?, at key: [UInt8], in column: Column) throws(StorageError) -> UInt64? {
        guard let record else { return nil }
        guard let number = Schema.number(record) else { throw .malformedRecord(column, key: key, .invalidValue) }
        return number
    }
}
