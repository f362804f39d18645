import StarlingBlocks
package import StarlingKeyValue
import StarlingPrimitives

/// The tables that can be computed from the others.
package enum DerivedTables {
    package static let all: [Column] = [.numbers, .transactions, .senders, .logIndex, .stateIndex]

    /// Rebuilds a table that was dropped. The node must be stopped.
    ///
    /// The senders and the two indexes stay empty, because the node fills them once it runs.
    ///
    /// - Parameter progress: receives the number of each block, and returns whether to continue.
    package static func rebuild(_ column: Column, of chain: ChainStore, progress: (UInt64) -> Bool) throws(StorageError)
    {
        var batch = WriteBatch()
        if column == .logIndex || column == .stateIndex { batch.delete(.metadata, Schema.manifestKey(column)) }
        var start: [UInt8]? = column == .numbers || column == .transactions ? [] : nil
        while let key = start {
            var blocks: [BlockID] = []
            try chain.store.visit(.headers, from: key, limit: 64) { (key, _) throws(StorageError) in
                guard let block = Schema.block(key) else { throw .malformedRecord(.headers, key: key) }
                blocks.append(block)
                return true
            }
            for block in blocks {
                guard progress(block.number) else { return }
                if column == .numbers {
                    // A header of the trusted chain has neither a total difficulty nor a number record until it is
                    // imported.
                    guard try chain.hasRecord(in: .difficulties, number: block.number, hash: block.hash) else {
                        continue
                    }
                    batch.put(.numbers, block.hash.bytes, Schema.numberKey(block.number))
                } else if try chain.store.isCanonical(block),
                    let body = try chain.body(number: block.number, hash: block.hash)
                {
                    batch.index(body.transactions, of: block.number)
                }
            }
            try chain.store.write(exchange(&batch, with: WriteBatch()), durable: false)
            start = blocks.last.map { Schema.blockKey($0.number, $0.hash) + [0] }
        }
        try chain.store.write(batch, durable: true)
    }
}
