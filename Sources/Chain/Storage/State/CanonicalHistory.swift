import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives

/// The state history between a canonical block and the state head, read without visiting the blocks in between.
struct CanonicalHistory: Sendable {
    /// The blocks after the target block, up to the state head.
    let blocks: Range<UInt64>
    /// The highest of them that is canonical.
    private let top: UInt64
    /// The blocks above `top`, if the state head is ahead of the chain (`StateLead`).
    private let lead: [BlockID]
    private let segments: ArraySlice<IndexSegment>

    /// Returns nil unless the block is canonical, and an ancestor of the state head.
    init?(from head: StateHead, to block: BlockID, in store: any KeyValueReader) throws(StorageError) {
        let lead = try StateLead(head, in: store)
        let top = lead?.base ?? head.block
        guard block.number <= top.number, try store.isCanonical(top), try store.isCanonical(block) else { return nil }
        blocks = block.number + 1..<head.block.number + 1
        self.top = top.number
        self.lead = lead?.blocks ?? []
        segments = try IndexManifest(of: .stateIndex, in: store).validSegments(in: store)
    }

    /// Returns the value that the first change of an account or slot replaced; nil if none of the blocks changed it.
    ///
    /// - Complexity: a seek for each segment of the index, and for each window that isn't indexed.
    func firstVersion(of key: StateKey, in store: any KeyValueReader) throws(StorageError) -> [UInt8]? {
        let term = key.key.withUnsafeBytes { StateHistorySource.term(key.table, $0) }
        var next = blocks.lowerBound
        while next < blocks.upperBound {
            if next <= top, let segment = segments.first(where: { $0.blocks.contains(next) }) {
                let last = min(top, segment.last.number)
                let from = Posting(term: term, position: Posting.position(block: next))
                let through = Posting(term: term, position: Posting.position(block: last))
                guard let change = try segment.postings(in: from...through, limit: 1, store).first else {
                    next = last + 1
                    continue
                }
                next = Posting.block(at: change.position)
            }
            if let version = try firstVersion(of: key, inWindowFrom: next, store) { return version }
            next += Schema.historyWindow - next % Schema.historyWindow
        }
        return nil
    }

    private func firstVersion(
        of key: StateKey, inWindowFrom first: UInt64, _ store: any KeyValueReader
    ) throws(StorageError) -> [UInt8]? {
        let prefix = Schema.historyPrefix(key.table, window: first / Schema.historyWindow) + key.key
        var start = prefix + Schema.numberKey(first)
        while true {
            var found: (block: BlockID, value: [UInt8])?
            try store.visit(.stateHistory, from: start, within: prefix, limit: 1) {
                (entry, value) throws(StorageError) in
                found = (try Schema.historyEntry(entry).block, Array(value))
                return false
            }
            guard let (block, value) = found else { return nil }
            if block.number > top ? lead.contains(block) : try store.isCanonical(block) { return value }
            start = Schema.historyKey(key, block) + [0]
        }
    }

    /// Maps the hash of each block in a history window to its position in `blocks`.
    func ranks(in window: UInt64, of store: any KeyValueReader) throws(StorageError) -> [Hash32: Int] {
        let first = max(blocks.lowerBound, window * Schema.historyWindow)
        let last = min(top, (window + 1) * Schema.historyWindow - 1)
        var ranks: [Hash32: Int] = [:]
        for block in lead where block.number / Schema.historyWindow == window {
            ranks[block.hash] = Int(block.number - blocks.lowerBound)
        }
        let count = first <= last ? Int(last - first + 1) : 0
        for (offset, hash) in try store.canonicalHashes(from: first, limit: count).enumerated() {
            ranks[hash] = Int(first - blocks.lowerBound) + offset
        }
        return ranks
    }
}
