package import StarlingBlocks
package import StarlingKeyValue
import StarlingRLP

/// A log with its index among the logs of its block, and the transaction that emitted it.
package typealias LocatedLog = (log: Log, index: Int, transaction: Transaction, transactionIndex: Int)

extension BlockItems {
    /// Returns the logs at ascending indices; nil if the block's receipts or body aren't stored.
    package func logs(at indices: [Int], of block: BlockID) throws(StorageError) -> [LocatedLog]? {
        let key = Schema.blockKey(block.number, block.hash)
        guard let receipts = try store.get(key, in: .receipts) else { return nil }
        var found: [(log: Log, transaction: Int)] = []
        try Self.visitLogs(in: receipts, of: block) { (logs, index, transaction) throws(RLPError) in
            guard found.count < indices.count else { return false }
            if index == indices[found.count] {
                found.append((try Log(from: &logs), transaction))
            } else {
                try logs.skip()
            }
            return true
        }
        guard let transactions = try transactions(at: found.map(\.transaction), of: block) else { return nil }
        return found.indices.map { (found[$0].log, indices[$0], transactions[$0], found[$0].transaction) }
    }

    /// Calls `body` for each log of a block's stored receipts, until it returns false. It must read or skip one item of `logs`.
    static func visitLogs(
        in record: [UInt8], of block: BlockID,
        _ body: (_ logs: inout RLPReader, _ index: Int, _ transaction: Int) throws(RLPError) -> Bool
    ) throws(StorageError) {
        do throws(RLPError) {
            var reader = RLPReader(record)
            var receipts = try reader.readList()
            var index = 0
            var transaction = 0
            while !receipts.isAtEnd {
                // `[type, status, cumulativeGasUsed, logs]`
                var fields = try receipts.readList()
                for _ in 0..<3 { try fields.skip() }
                var logs = try fields.readList()
                while !logs.isAtEnd {
                    guard try body(&logs, index, transaction) else { return }
                    index += 1
                }
                transaction += 1
            }
        } catch {
            throw .malformedRecord(.receipts, key: Schema.blockKey(block.number, block.hash), error)
        }
    }
}
