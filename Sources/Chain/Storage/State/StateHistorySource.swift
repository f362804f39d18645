import StarlingBlocks
import StarlingKeyValue

/// The source of the state history index, which lists the blocks that changed each account and slot.
///
/// The changes of side branches are listed too. Readers skip them.
struct StateHistorySource: IndexSource {
    static let column: Column = .stateIndex
    private static let maxBlocksPerRead: UInt64 = 4_096

    let floor: UInt64
    /// The executed blocks of complete windows. A reader searches the last window with one seek.
    let wanted: Range<UInt64>
    private let store: any KeyValueReader

    init(_ store: any KeyValueReader) throws(StorageError) {
        self.store = store
        let head = try StateHead(store)
        floor = (head?.rowsFrom ?? 0) + 1
        var end = floor
        if let top = try head?.base(in: store), try store.isCanonical(top) {
            end = max(floor, top.number - top.number % Schema.historyWindow)
        }
        wanted = floor..<end
    }

    static func term(_ table: StateTable, _ key: UnsafeRawBufferPointer) -> UInt64 {
        Posting.term(field: Int(table.rawValue), key)
    }

    /// Discards the index if it reaches a block whose changes are amended, which is only possible after a rewind.
    static func invalidate(_ block: BlockID, in store: any KeyValueReader, _ batch: inout WriteBatch)
        throws(StorageError)
    {
        guard let newest = try IndexManifest(of: column, in: store).segments.last, newest.last.number >= block.number
        else {
            return
        }
        batch.delete(.metadata, Schema.manifestKey(column))
    }

    func read(_ range: Range<UInt64>, limit: Int) throws(StorageError) -> (blocks: Range<UInt64>, postings: [Posting]) {
        var postings: [Posting] = []
        var first = range.upperBound
        while first > range.lowerBound, postings.count < limit, range.upperBound - first < Self.maxBlocksPerRead {
            let window = (first - 1) / Schema.historyWindow
            for table in [StateTable.accounts, .slots] {
                let prefix = Schema.historyPrefix(table, window: window)
                try store.visit(.stateHistory, from: prefix, within: prefix) { (entry, _) throws(StorageError) in
                    let (key, block) = try Schema.historyEntry(entry)
                    if range.contains(block.number) {
                        postings.append(
                            Posting(term: Self.term(table, key), position: Posting.position(block: block.number)))
                    }
                    return true
                }
            }
            first = max(range.lowerBound, window * Schema.historyWindow)
        }
        return (first..<range.upperBound, postings)
    }
}
