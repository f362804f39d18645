package import StarlingBlocks
package import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP

// Records are stored in their `eth` wire encoding, so they are served without re-encoding. The single-record methods
// return nil if the block is unknown.
extension ChainStore {
    /// The header's RLP.
    package func encodedHeader(of block: BlockID) throws(StorageError) -> [UInt8]? {
        try store.encodedHeader(of: block)
    }

    /// The body's RLP, as in the BlockBodies message.
    package func encodedBody(_ hash: Hash32) throws(StorageError) -> [UInt8]? { try encoded(.bodies, hash) }

    /// The RLP list of the block's receipts without blooms, as in the Receipts message of eth/69.
    package func encodedReceipts(_ hash: Hash32) throws(StorageError) -> [UInt8]? { try encoded(.receipts, hash) }

    /// The block's access list (EIP-7928).
    package func encodedAccessList(_ hash: Hash32) throws(StorageError) -> [UInt8]? { try encoded(.accessLists, hash) }

    package func encodedAccessList(of block: BlockID) throws(StorageError) -> [UInt8]? {
        try store.get(Schema.blockKey(block.number, block.hash), in: .accessLists)
    }

    /// The first block that may lack its record in `column` (bodies, receipts or access lists). It tracks the download
    /// of blocks that aren't executed.
    package func firstMissing(in column: Column) throws(StorageError) -> UInt64 {
        let key = Array(column.name.utf8)
        guard let bytes = try store.get(key, in: .metadata) else { return 1 }
        guard let number = Schema.number(bytes) else { throw .malformedRecord(.metadata, key: key, .invalidValue) }
        return number
    }

    /// Calls `body` with the hash and the RLP of each canonical header from `number` on, in ascending order, until
    /// `body` returns false or `limit` is reached. This takes two scans for any number of headers.
    /// The bytes are valid only during the call of `body`.
    package func visitCanonicalHeaders(
        from number: UInt64, limit: Int, _ body: (_ hash: Hash32, _ encoded: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        // `limit` is at most a few thousand, so this array stays small.
        let hashes = try store.canonicalHashes(from: number, limit: limit)
        var index = 0
        func visit(_ encoded: UnsafeRawBufferPointer) -> Bool {
            defer { index += 1 }
            return body(hashes[index], encoded)
        }
        while index < hashes.count {
            let count = try scan(.headers, hashes[index...], from: number + UInt64(index), visit)
            guard count != nil, index < hashes.count else { return }
            // The scan has ended among side branches, or at a hole, which the lookup reports.
            let header = try encodedHeader(of: BlockID(number: number + UInt64(index), hash: hashes[index]))
            guard let header, header.withUnsafeBytes(visit) else { return }
        }
    }

    /// Calls `body` with the encoded record of each block, in the order of `hashes`, until it returns false or until a block
    /// has none. The bytes are valid only during the call of `body`.
    ///
    /// - Parameter column: `bodies` or `receipts`.
    /// - Complexity: one scan for each run of consecutive blocks, and about two lookups for any other block.
    package func visitRecords(
        in column: Column, of hashes: [Hash32], _ body: (_ encoded: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        var index = 0
        while index < hashes.count {
            guard let number = try number(of: hashes[index]) else { return }
            let rest = hashes[index...]
            let successor = rest.count > 1 ? try self.number(of: rest[index + 1]) : nil
            guard successor == number &+ 1 else {
                guard let record = try store.get(Schema.blockKey(number, hashes[index]), in: column),
                    record.withUnsafeBytes(body)
                else {
                    return
                }
                index += 1
                continue
            }
            let count = try scan(column, rest, from: number, body)
            guard let count, count > 0 else { return }
            index += count
        }
    }

    /// Calls `body` with the records of the leading run of consecutive blocks in `hashes`.
    ///
    /// - Returns: the number of blocks; nil if `body` has returned false.
    private func scan(
        _ column: Column, _ hashes: ArraySlice<Hash32>, from number: UInt64,
        _ body: (_ encoded: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) -> Int? {
        var count = 0
        var isEnded = false
        let first = Schema.blockKey(number, hashes[hashes.startIndex])
        try store.visit(column, from: first, limit: Self.scanLimit(hashes.count)) { (key, value) throws(StorageError) in
            guard let found = Schema.block(key) else { throw .malformedRecord(column, key: key) }
            let next = BlockID(number: number &+ UInt64(count), hash: hashes[hashes.startIndex + count])
            // Blocks of other branches are skipped.
            guard found == next else { return (found.number, found.hash) < (next.number, next.hash) }
            count += 1
            isEnded = !body(value)
            return !isEnded && count < hashes.count
        }
        return isEnded ? nil : count
    }

    /// Allows for about 64 side-branch blocks at each height, because a validator can sign competing blocks.
    private static func scanLimit(_ count: Int) -> Int { 64 * (count + 1) }

    private func encoded(_ column: Column, _ hash: Hash32) throws(StorageError) -> [UInt8]? {
        guard let number = try number(of: hash) else { return nil }
        return try store.get(Schema.blockKey(number, hash), in: column)
    }
}
