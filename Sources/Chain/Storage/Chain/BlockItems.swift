package import StarlingBlocks
package import StarlingKeyValue
import StarlingRLP

/// Reads one transaction or receipt of a block. The items before it are skipped by their RLP headers, without decoding or hashing.
package struct BlockItems: Sendable {
    let store: any KeyValueStore

    package init(_ chain: ChainStore) { store = chain.store }

    /// The transaction at an index; nil if the body isn't stored or has fewer transactions.
    package func transaction(at index: Int, of block: BlockID) throws(StorageError) -> Transaction? {
        index < 0 ? nil : try transactions(at: [index], of: block)?.first
    }

    /// The transactions at ascending indices, which may repeat; nil if any is missing.
    func transactions(at indices: [Int], of block: BlockID) throws(StorageError) -> [Transaction]? {
        let key = Schema.blockKey(block.number, block.hash)
        guard let bytes = try store.history(in: .bodies, of: block) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var body = try reader.readList()
            var transactions = try body.readList()
            var found: [Transaction] = []
            var index = 0
            while found.count < indices.count {
                guard !transactions.isAtEnd else { return nil }
                if index < indices[found.count] {
                    try transactions.skip()
                } else {
                    found += repeatElement(try Transaction(from: &transactions), count: indices.count { $0 == index })
                }
                index += 1
            }
            return found
        } catch {
            throw .malformedRecord(.bodies, key: key, error)
        }
    }

    /// The receipt at an index; nil if the block's receipts aren't stored or are fewer.
    package func receipt(at index: Int, of block: BlockID) throws(StorageError) -> IndexedReceipt? {
        let key: [UInt8] = Schema.blockKey(block.number, block.hash)
        guard index >= 0, let bytes: [UInt8] = try store.get(key, in: .receipts) else { return nil }
        do throws(RLPError) {
            var reader: RLPReader = RLPReader(bytes)
            var receipts: RLPReader = try reader.readList()
            var (gas, logCount): (UInt64, Int) = (0, 0)
            for _ in 0..<index {
                guard !receipts.isAtEnd else { return nil }
                // `[type, status, cumulativeGasUsed, logs]`
                var fields: RLPReader = try receipts.readList()
                try fields.skip()
                try fields.skip()
                gas = try fields.read()
                logCount += try fields.readList().countItems()
            }
            guard !receipts.isAtEnd else { return nil }
            return IndexedReceipt(try Receipt(withoutBloomFrom: &receipts), gasBefore: gas, firstLogIndex: logCount)
        } catch {
            throw .malformedRecord(.receipts, key: key, error)
        }
    }
}
