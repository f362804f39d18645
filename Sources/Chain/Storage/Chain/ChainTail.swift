import StarlingBlocks
package import StarlingKeyValue

/// Finds and deletes the newest blocks of a chain, for an offline rewind.
package struct ChainTail {
    private let chain: ChainStore

    package init(_ chain: ChainStore) { self.chain = chain }

    /// Returns the number of the last canonical block with a timestamp below `time`; nil if there is none.
    package func lastBlock(before time: UInt64) throws(StorageError) -> UInt64? {
        guard let head = try chain.head() else { return nil }
        var low: UInt64 = 0
        var high = head.number + 1
        while low < high {
            let middle = low + (high - low) / 2
            if try chain.canonicalHeader(middle).timestamp < time { low = middle + 1 } else { high = middle }
        }
        return low > 0 ? low - 1 : nil
    }

    /// Deletes the blocks of all branches from a number on, and the progress of their download.
    ///
    /// The caller must rewind the canonical chain and the state to an earlier block in the same batch. As in
    /// `ChainStore.forget`, the headers stay, but can't be found by hash. `ChainIndexer` still needs them to remove the
    /// deleted blocks from its indexes.
    package func deleteBlocks(from number: UInt64, in batch: inout WriteBatch) throws(StorageError) {
        let start = Schema.numberKey(number)
        try chain.store.scan(.difficulties, from: start) { key, _ in
            batch.delete(.numbers, Array(key.dropFirst(8)))
            return true
        }
        for column in [Column.difficulties, .bodies, .receipts, .senders, .accessLists, .states] {
            batch.delete(column, from: start, to: nil)
        }
        for column in [Column.bodies, .receipts, .accessLists] {
            if try chain.firstMissing(in: column) > number { batch.put(firstMissing: number, in: column) }
        }
        if var gaps = try ChainHistory(chain).gaps() {
            gaps.remove(number..<UInt64.max)
            batch.put(gaps)
        }
        batch.delete(.trusted, from: [], to: nil)
        batch.put(TrustedChain())
    }
}
