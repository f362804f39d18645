import StarlingArchives
package import StarlingBlockImport
import StarlingKeyValue
package import StarlingStorage

/// Decides which blocks a database needs from files, and keeps its list of gaps. `FileImport` stores the blocks.
package struct HistoryImporter: Sendable {
    package enum Mode: Sendable {
        /// No node runs, so the importer closes gaps itself. Without a `ChainImporter`, blocks above the head are ignored.
        case offline(ChainImporter?)
        /// A node runs. It owns the head and the list of gaps, and must be notified after each file.
        case online(notify: @Sendable () async -> Void)
    }

    let chain: ChainStore
    let mode: Mode
    /// Blocks outside this range are ignored.
    let range: Range<UInt64>
    /// The number of recent blocks whose history is wanted.
    private let length: UInt64

    /// - Parameter length: as `--history`; nil for all blocks.
    package init(_ chain: ChainStore, length: UInt64?, range: Range<UInt64> = 0 ..< .max, mode: Mode) {
        self.chain = chain
        self.length = length ?? .max
        self.range = range
        self.mode = mode
    }

    var isOffline: Bool { if case .offline = mode { true } else { false } }

    /// The importer of blocks that aren't canonical yet; nil if they are ignored.
    package var extender: ChainImporter? { if case .offline(let importer) = mode { importer } else { nil } }

    /// Marks wanted blocks that were pruned earlier as a gap. Call it before the node starts.
    package func reopenPrunedBlocks() throws { try ChainHistory(chain).reopen(from: wantedBlocks().lowerBound) }

    /// The wanted blocks that lack their history or its index, ascending.
    package func gaps(in blocks: Range<UInt64> = 0 ..< .max) throws -> [Range<UInt64>] {
        var gaps = try ChainHistory(chain).gaps() ?? HistoryGaps()
        gaps.insert(0..<(try chain.historyStart()))
        let wanted = blocks.clamped(to: try wantedBlocks())
        return gaps.ranges.map { $0.clamped(to: wanted) }.filter { !$0.isEmpty }
    }

    func head() throws -> UInt64 { try chain.head()?.number ?? 0 }

    /// The canonical blocks whose history may be restored.
    func wantedBlocks() throws -> Range<UInt64> {
        let end = try head() + 1
        let first = max(1, end - min(end, length), isOffline ? 0 : try chain.historyStart())
        return range.clamped(to: min(first, end)..<end)
    }

    /// Whether a file with these blocks would add anything. It indexes the blocks that an interrupted import has stored.
    func needs(_ blocks: Range<UInt64>) async throws -> Bool {
        guard let last = blocks.clamped(to: range).last else { return false }
        if try last > head() {
            if extender != nil { return true }
            // The node is still downloading these headers. Waiting for them saves a second download.
            if !isOffline { return false }
        }
        let gaps = try gaps(in: blocks)
        if try gaps.joined().contains(where: lacksRecords) { return true }
        if !gaps.isEmpty { try await index(blocks) }
        // Unexecuted blocks lack their receipts without being a gap.
        let wanted = blocks.clamped(to: try wantedBlocks())
        return try isOffline && [wanted.first, wanted.last].compactMap(\.self).contains(where: lacksRecords)
    }

    /// Indexes the transactions of stored blocks, which closes their gaps.
    func index(_ blocks: Range<UInt64>) async throws {
        if case .online(let notify) = mode { await notify() } else { try closeGaps(in: blocks) }
    }

    func closeGaps(in blocks: Range<UInt64>) throws {
        guard let first = try gaps(in: blocks).first?.lowerBound else { return }
        try ChainHistory(chain).reopen(from: first)
        while let gap = try gaps(in: blocks).last, try ChainHistory(chain).closeGap(gap) {}
    }

    /// Stores the blocks of a manifest's file that fill a gap or extend the chain.
    func store(_ entry: HistoryManifest.File, at path: String, progress: (UInt64) -> Void) throws {
        do {
            var run = FileImport(self, listed: entry.blocks)
            try run.store(BlockFile(path)) { number, _ in progress(number) }
        } catch let error where error is BlockFileError || error is FileImport.Rejection {
            throw HistoryError.invalid(
                "\(entry.name) is rejected: \(error); check that the name belongs to a publisher of this chain")
        }
    }

    private func lacksRecords(_ number: UInt64) throws -> Bool {
        guard let hash = try chain.canonicalHash(number) else { return false }
        return try !chain.hasRecord(in: .bodies, number: number, hash: hash)
            || !chain.hasRecord(in: .receipts, number: number, hash: hash)
    }
}
