public import StarlingBlocks
public import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

extension ChainStore {
    /// Removes a block and its descendants from the hash lookup, so that they are validated again if they are received
    /// again. Their headers and bodies stay on disk.
    ///
    /// - Parameter block: a non-canonical block.
    /// - Complexity: O(headers from this number on).
    public func forget(_ block: BlockID, in batch: inout WriteBatch) throws(StorageError) {
        var branch = [Schema.blockKey(block.number, block.hash)]
        var hashes: Set<Hash32> = [block.hash]
        // Headers are in the order of their numbers, so parents come first.
        try store.visit(.headers, from: Schema.numberKey(block.number)) { (key, header) throws(StorageError) in
            var reader = RLPReader(Array(header))
            guard var fields = try? reader.readList(), let parent = try? fields.read(Hash32.self),
                let hash = Schema.block(key)?.hash
            else { throw .malformedRecord(.headers, key: Array(key), .invalidValue) }
            guard hashes.contains(parent) else { return true }
            hashes.insert(hash)
            branch.append(Array(key))
            return true
        }
        for key in branch {
            batch.delete(.numbers, Array(key.dropFirst(8)))
            batch.delete(.difficulties, key)
            batch.delete(.senders, key)
        }
    }
}
