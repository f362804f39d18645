import Chain
public import KeyValue
public import Primitives
import RLP

extension StateReader {
    /// Returns the hash of block `number` on the branch that ends at `last`; nil if the store doesn't have it.
    ///
    /// - Complexity: a few lookups, plus one header for each non-canonical block of the branch.
    public func blockHash(_ number: UInt64, before last: Hash32) throws(StorageError) -> Hash32? {
        try blockHashes(number...number, before: last)[0]
    }

    /// Like `blockHash`, for each number of a range, in one scan.
    package func blockHashes(_ numbers: ClosedRange<UInt64>, before last: Hash32) throws(StorageError) -> [Hash32?] {
        var hashes = [Hash32?](repeating: nil, count: numbers.count)
        let first = numbers.lowerBound
        var hash = last
        while let number = try store.get(hash.bytes, in: .numbers).flatMap({ Schema.number($0) }), number >= first {
            if numbers.contains(number) { hashes[Int(number - first)] = hash }
            guard number > first else { break }
            if try store.isCanonical(BlockID(number: number, hash: hash)) {
                let rest = first...min(number - 1, numbers.upperBound)
                try store.scanInPlace(.canonical, from: Schema.numberKey(first), limit: rest.count) { key, value in
                    guard let found = Schema.number(key), rest.contains(found) else { return false }
                    hashes[Int(found - first)] = Hash32(value)
                    return true
                }
                break
            }
            let key = Schema.blockKey(number, hash)
            guard let bytes = try store.get(key, in: .headers) else { break }
            do throws(RLPError) {
                hash = try Header(rlp: bytes).parentHash
            } catch {
                throw .malformedRecord(.headers, key: key, error)
            }
        }
        return hashes
    }
}
