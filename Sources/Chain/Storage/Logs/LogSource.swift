import StarlingBlocks
import StarlingKeyValue
import StarlingRLP

/// The source of the log index, which lists the logs that have each address, and each topic at each position.
struct LogSource: IndexSource {
    static let column: Column = .logIndex
    /// The term of each block that has any log.
    static let anyLog: UInt64 = 0
    static let addressField: Int = 1
    static let topicFields: Range<Int> = 2..<6
    private static let maxBlocksPerRead: Int = 4_096
    private static let maxBytesPerRead: Int = 16 << 20

    let floor: UInt64
    let wanted: Range<UInt64>
    private let store: any KeyValueReader

    init(_ chain: ChainStore, _ snapshot: any KeyValueReader) throws(StorageError) {
        store = snapshot
        floor = try chain.historyStart()
        let first = max(1, try ChainHistory(chain).firstCompleteBlock())
        wanted = first..<max(first, (try chain.head()?.number ?? 0) + 1)
    }

    func read(_ range: Range<UInt64>, limit: Int) throws(StorageError) -> (blocks: Range<UInt64>, postings: [Posting]) {
        var blocks: Range<UInt64> = 0..<0
        var postings: [Posting] = []
        var bytes = 0
        var failure: StorageError?
        try store.scan(.receipts, from: Schema.numberKey(range.upperBound), reverse: true, limit: .max) {
            key, receipts in
            guard let block = key.withUnsafeBytes(Schema.block), range.contains(block.number),
                block.number + 1 >= blocks.lowerBound
            else { return false }
            do throws(StorageError) {
                guard try store.isCanonical(block) else { return true }
                try Self.add(receipts, of: block, to: &postings)
            } catch {
                failure = error
                return false
            }
            blocks = block.number..<max(blocks.upperBound, block.number + 1)
            bytes += receipts.count
            return block.number > range.lowerBound && postings.count < limit && blocks.count < Self.maxBlocksPerRead
                && bytes < Self.maxBytesPerRead
        }
        if let failure { throw failure }
        return (blocks, postings)
    }

    private static func add(_ receipts: [UInt8], of block: BlockID, to postings: inout [Posting]) throws(StorageError) {
        try BlockItems.visitLogs(in: receipts, of: block) { (logs, index, _) throws(RLPError) in
            let position = Posting.position(block: block.number, offset: index)
            func add(_ value: ArraySlice<UInt8>, field: Int) {
                postings.append(
                    Posting(term: value.withUnsafeBytes { Posting.term(field: field, $0) }, position: position))
            }
            if index == 0 { postings.append(Posting(term: anyLog, position: position)) }
            var log = try logs.readList()
            add(try log.readBytes(), field: addressField)
            var topics = try log.readList()
            for field in topicFields where !topics.isAtEnd { add(try topics.readBytes(), field: field) }
            return true
        }
    }
}
