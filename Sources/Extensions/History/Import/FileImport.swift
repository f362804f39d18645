import Foundation
import StarlingArchives
import StarlingBlockImport
import StarlingBlocks
import StarlingConsensusAPI
import StarlingKeyValue
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingStorage

/// Verifies and stores the blocks of one file, for `db import`, `history fetch` and `--history-fetch`.
///
/// A canonical block gets its missing body and receipts, which must match its header. Any other block goes through the
/// consensus rules.
struct FileImport {
    /// A file that is well-formed, but doesn't fit the chain.
    struct Rejection: Error, CustomStringConvertible {
        let description: String
    }

    private static let batchBlocks: Int = 128

    private let importer: HistoryImporter
    /// The blocks that the file must still provide with their receipts; nil if it may have any blocks.
    private var listed: Range<UInt64>?
    /// The state after the last batch.
    private var state: KeptState?
    private(set) var newCount: Int = 0
    private(set) var restoredCount: Int = 0
    /// The span of the blocks read so far that are in the importer's range.
    private(set) var span: Range<UInt64>?

    init(_ importer: HistoryImporter, listed: Range<UInt64>? = nil) {
        self.importer = importer
        self.listed = listed
    }

    private var chain: ChainStore { importer.chain }

    /// - Parameter progress: gets the last stored block, and the share of the file that was read.
    mutating func store(_ file: consuming BlockFile, progress: (UInt64, Double) -> Void) throws {
        var batch: [FiledBlock] = []
        var failure: (any Error)?
        while true {
            var filed: FiledBlock?
            // The verified blocks before a damaged one are kept.
            do { filed = try next(in: &file) } catch { failure = error }
            if let filed { batch.append(filed) }
            if let last = batch.last, filed == nil || batch.count == Self.batchBlocks {
                try store(batch, areChecked: file.hasCheckedBodies, isLast: filed == nil)
                progress(last.block.number, file.progress ?? 0)
                batch = []
            }
            if let failure { throw failure }
            if filed == nil { return }
        }
    }

    /// Returns the next block in the importer's range.
    private mutating func next(in file: inout BlockFile) throws -> FiledBlock? {
        while listed?.isEmpty != true {
            try Task.checkCancellation()
            let filed = try file.next()
            if let number = listed?.popFirst(), filed?.block.number != number || filed?.receipts == nil {
                throw Rejection(description: "it lacks block \(number) or its receipts")
            }
            guard let filed, case let number = filed.block.number, number < importer.range.upperBound else { break }
            guard try number > 0 || chain.canonicalHash(0) == filed.block.hash else {
                throw Rejection(
                    description:
                        "it belongs to a chain with a different genesis block: choose the network with --network")
            }
            guard importer.range.contains(number) else { continue }
            span = (number..<number + 1).spanning(span)
            return filed
        }
        return nil
    }

    private mutating func store(_ blocks: [FiledBlock], areChecked: Bool, isLast: Bool) throws {
        let canonical = try blocks.prefix { try chain.canonicalHash($0.block.number) == $0.block.hash }
        let wanted = try importer.wantedBlocks()
        try restore(canonical.filter { wanted.contains($0.block.number) }, areChecked: areChecked, isLast: isLast)
        let others = Array(blocks.dropFirst(canonical.count))
        guard let number = others.first?.block.number else { return }
        guard try importer.gaps(in: number..<number + 1).isEmpty,
            importer.extender != nil || !wanted.contains(number)
        else { throw Rejection(description: "its block \(number) doesn't match the header that this node trusts") }
        newCount += try execute(others, areChecked: areChecked, isLast: isLast)
    }

    /// Adds the bodies and receipts that canonical blocks lack. It replaces none.
    private mutating func restore(_ blocks: [FiledBlock], areChecked: Bool, isLast: Bool) throws {
        guard let first = blocks.map(\.block.number).min(), let last = blocks.map(\.block.number).max() else { return }
        let bodiless = try blocks.filter { try !has(.bodies, $0.block) }
        for block in bodiless.map(\.block) where !areChecked {
            guard let broken = BodyRules.brokenRule(of: block.body, header: block.header) else { continue }
            throw Rejection(description: "block \(block.number) is damaged: broken rule: \(broken.rawValue)")
        }
        if importer.isOffline, let oldest = bodiless.first {
            try openGap(first...last)
            // RLP files have no receipts, but execution reproduces them while the parent's state is recent.
            if oldest.receipts == nil,
                try StateReader(after: oldest.block.header.parentHash, in: chain.store)?.isArchived == false
            {
                _ = try execute(bodiless, areChecked: true, isLast: false)
            }
        }
        var batch = WriteBatch()
        var restored = Set(bodiless.map(\.block.number))
        for block in bodiless.map(\.block) { batch.put(body: block.body, number: block.number, hash: block.hash) }
        for filed in blocks where try !has(.receipts, filed.block) {
            let isEmpty = restored.contains(filed.block.number) && filed.block.transactions.isEmpty
            guard let receipts = filed.receipts ?? (isEmpty ? [] : nil) else { continue }
            batch.put(receipts: receipts, number: filed.block.number, hash: filed.block.hash)
            restored.insert(filed.block.number)
        }
        if !batch.isEmpty { try chain.store.write(batch, durable: isLast) }
        if importer.isOffline { try importer.closeGaps(in: first..<last + 1) }
        restoredCount += restored.count
    }

    /// Records that blocks need indexing, so that a crash can't leave them stored but unindexed.
    private func openGap(_ numbers: ClosedRange<UInt64>) throws {
        let history = ChainHistory(chain)
        if let head = try chain.head() { _ = try history.adopt(head: head) }
        try history.reopen(from: numbers.lowerBound)
        var batch = WriteBatch()
        try history.addGap(numbers, to: &batch)
        try chain.store.write(batch, durable: false)
    }

    /// Imports blocks through the consensus rules, and returns the number of new ones.
    private mutating func execute(_ blocks: [FiledBlock], areChecked: Bool, isLast: Bool) throws -> Int {
        guard let extender = importer.extender else { return 0 }
        var known = ImportKnowledge()
        known.hasCheckedBodies = areChecked
        known.state = state
        let now = Instant(unixSeconds: UInt64(Date().timeIntervalSince1970))
        let outcome = ParallelLoop.onAllCores {
            extender.importBlocks(blocks.map(\.block), known: known, durable: isLast, now: now)
        }
        state = outcome.state
        // Blocks that aren't executed get their receipts from the file.
        var batch = WriteBatch()
        for filed in blocks.prefix(outcome.imported.count) {
            guard let receipts = filed.receipts, try !has(.receipts, filed.block) else { continue }
            batch.put(receipts: receipts, number: filed.block.number, hash: filed.block.hash)
        }
        if !batch.isEmpty { try chain.store.write(batch, durable: isLast) }
        if let error = outcome.failure?.error {
            if case .storage(let cause) = error.reason { throw cause }
            let head = try importer.head()
            guard case .unknownParent = error.reason, error.number > head + 1 else {
                throw Rejection(description: "\(error)")
            }
            throw Rejection(
                description: "it begins with block \(error.number), and the chain ends with \(head): import the blocks "
                    + "between them first")
        }
        for (head, filed) in zip(outcome.imported, blocks) {
            guard let total = filed.totalDifficulty, total != head.totalDifficulty else { continue }
            throw Rejection(
                description: "it disagrees with the chain about the total difficulty at block \(head.number)")
        }
        return blocks.count - outcome.knownCount
    }

    private func has(_ column: Column, _ block: Block) throws -> Bool {
        try chain.hasRecord(in: column, number: block.number, hash: block.hash)
    }
}
