import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP

extension StateReader {
    /// Returns the hash of block `number` on the branch that ends at `last`; nil if `last` is unknown, or has a lower number.
    ///
    /// - Throws: `damaged` if an ancestor of `last` is missing.
    /// - Complexity: a few lookups, plus one header for each non-canonical block of the branch.
    public func blockHash(_ number: UInt64, before last: Hash32) throws(StorageError) -> Hash32? {
        try blockHashes(number...number, before: last)?[0]
    }

    /// Like `blockHash`, for each number of a range, in one scan. Returns nil if `last` is unknown.
    package func blockHashes(_ numbers: ClosedRange<UInt64>, before last: Hash32) throws(StorageError) -> [Hash32?]? {
        guard let top = try store.get(last.bytes, in: .numbers).flatMap({ Schema.number($0) }) else { return nil }
        var hashes = [Hash32?](repeating: nil, count: numbers.count)
        let first = numbers.lowerBound
        guard top >= first else { return hashes }
        var block = BlockID(number: top, hash: last)
        while try !store.isCanonical(block) {
            if numbers.contains(block.number) { hashes[Int(block.number - first)] = block.hash }
            guard block.number > first else { return hashes }
            block = BlockID(number: block.number - 1, hash: try parentHash(of: block))
        }
        let count = Int(min(block.number, numbers.upperBound) - first) + 1
        var found = 0
        try store.scanInPlace(.canonical, from: Schema.numberKey(first), limit: count) { key, value in
            guard Schema.number(key) == first + UInt64(found), let hash = Hash32(value) else { return false }
            hashes[found] = hash
            found += 1
            return true
        }
        guard found == count else { throw .damaged(reason: "the hash of block \(first + UInt64(found)) is missing") }
        return hashes
    }

    private func parentHash(of block: BlockID) throws(StorageError) -> Hash32 {
        let key = Schema.blockKey(block.number, block.hash)
        guard let bytes = try store.get(key, in: .headers) else {
            throw .damaged(reason: "the header of block \(block.number) (\(block.hash)) is missing")
        }
        do throws(RLPError) {
            return try Header(rlp: bytes).parentHash
        } catch {
            throw .malformedRecord(.headers, key: key, error)
        }
    }
}
