import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

/// A block's record in `states`.
struct StateRecord {
    /// The parent's hash; zero if the parent's state was never stored.
    let parent: Hash32
    let root: Hash32

    /// Returns nil if the block's state isn't kept.
    ///
    /// - Throws: `damaged` if the record is missing for the state head, or for a canonical ancestor within the state history.
    init?(of block: BlockID, in store: any KeyValueReader) throws(StorageError) {
        let key = Schema.blockKey(block.number, block.hash)
        let record = try store.get(key, in: .states) { (store) throws(StorageError) in
            guard let head = try StateHead(store), block.number >= head.rowsFrom, block.number <= head.block.number
            else { return false }
            if block == head.block { return true }
            return try store.isCanonical(block) ? try store.isCanonical(head.block) : false
        }
        guard let record else { return nil }
        guard let parent = Hash32(record.prefix(32)), let root = Hash32(record.dropFirst(32)) else {
            throw .malformedRecord(.states, key: key, .invalidValue)
        }
        self.parent = parent
        self.root = root
    }
}
