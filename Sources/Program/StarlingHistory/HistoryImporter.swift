import BlockFiles
import Chain
package import Consensus
import Foundation
import KeyValue
import Primitives
import SansIO
import StarlingRuntime
package import Storage

/// Verifies downloaded files and stores their blocks.
///
/// A block at or below the head must have the hash of the canonical block; `BlockFile` checks its body and receipts against that
/// header. A block above the head goes through the consensus rules.
package struct HistoryImporter: Sendable {
    package enum Mode: Sendable {
        /// No node runs, so the importer closes gaps itself. Without a `ChainImporter`, blocks above the head are ignored.
        case offline(ChainImporter?)
        /// A node runs. It owns the head and the list of gaps, and must be notified after each file.
        case online(notify: @Sendable () async -> Void)
    }

    private static let batchBlocks: Int = 128

    let chain: ChainStore
    let mode: Mode
    /// The number of recent blocks whose history is wanted.
    private let length: UInt64

    /// - Parameter length: as `--history`; nil for all blocks.
    package init(_ chain: ChainStore, length: UInt64?, mode: Mode) {
        (self.chain, self.length, self.mode) = (chain, length ?? .max, mode)
    }

    /// Makes wanted blocks that were pruned earlier a gap again. No node may be running.
    package func reopenPrunedBlocks() throws { try ChainHistory(chain).reopen(from: firstWanted()) }

    /// The wanted blocks that lack their history or its index, ascending.
    package func gaps(in blocks: Range<UInt64> = 0 ..< .max) throws -> [Range<UInt64>] {
        let (first, end): (UInt64, UInt64) = (try max(firstWanted(), chain.historyStart()), try head() + 1)
        let wanted: Range<UInt64> = blocks.clamped(to: min(first, end)..<end)
        return try ChainHistory(chain).gaps()?.ranges.map { $0.clamped(to: wanted) }.filter { !$0.isEmpty } ?? []
    }

    func head() throws -> UInt64 { try chain.head()?.number ?? 0 }

    private func firstWanted() throws -> UInt64 {
        let end: UInt64 = try head() + 1
        return max(1, end - min(end, length))
    }

    /// Whether a block in these ranges lacks its body or receipts.
    func lacksRecords(in gaps: [Range<UInt64>]) throws -> Bool {
        try gaps.joined().contains { number in
            guard let hash = try chain.canonicalHash(number) else { return false }
            return try !chain.hasRecord(in: .bodies, number: number, hash: hash)
                || !chain.hasRecord(in: .receipts, number: number, hash: hash)
        }
    }

    /// Stores the blocks of a file that fill a gap or extend the chain.
    func store(_ entry: HistoryManifest.File, at path: String, progress: (UInt64) -> Void) throws {
        var state: KeptState?
        do {
            var file: BlockFile = try BlockFile(path)
            for first in stride(from: entry.blocks.lowerBound, to: entry.blocks.upperBound, by: Self.batchBlocks) {
                try Task.checkCancellation()
                progress(first)
                let numbers: Range<UInt64> = (first..<first + UInt64(Self.batchBlocks)).clamped(to: entry.blocks)
                let blocks: [FiledBlock] = try numbers.map { number in
                    guard let next = try file.next(), next.block.number == number, next.receipts != nil,
                        file.hasCheckedBodies
                    else { throw Self.rejection(entry, "it lacks block \(number) or its receipts") }
                    return next
                }
                try fillGaps(gaps(in: numbers), with: blocks, of: entry)
                try extendChain(with: blocks, of: entry, &state)
            }
        } catch let error as BlockFileError {
            throw Self.rejection(entry, "\(error)")
        }
    }

    /// Indexes the transactions of stored blocks, which closes their gaps.
    func index(_ blocks: Range<UInt64>) async throws {
        if case .online(let notify) = mode { return await notify() }
        while let gap = try gaps(in: blocks).last, try ChainHistory(chain).closeGap(gap) {
            try Task.checkCancellation()
        }
    }

    private func fillGaps(_ gaps: [Range<UInt64>], with blocks: [FiledBlock], of entry: HistoryManifest.File) throws {
        var batch: WriteBatch = WriteBatch()
        for filed in blocks {
            let block: Block = filed.block
            guard gaps.contains(where: { $0.contains(block.number) }), let receipts = filed.receipts else { continue }
            guard try chain.canonicalHash(block.number) == block.hash else {
                throw Self.rejection(entry, "its block \(block.number) doesn't match the header that this node trusts")
            }
            batch.put(body: block.body, number: block.number, hash: block.hash)
            batch.put(receipts: receipts, number: block.number, hash: block.hash)
        }
        if !batch.isEmpty { try chain.store.write(batch, durable: false) }
    }

    private func extendChain(with blocks: [FiledBlock], of entry: HistoryManifest.File, _ state: inout KeptState?)
        throws
    {
        guard case .offline(let importer?) = mode else { return }
        // Blocks of a local side branch are replaced only if the rules prefer the file's.
        let new: [FiledBlock] = try Array(blocks.drop { try chain.canonicalHash($0.block.number) == $0.block.hash })
        guard !new.isEmpty else { return }
        var known: ImportKnowledge = ImportKnowledge.checkedBodies
        known.state = state
        let now: Instant = Instant(unixSeconds: UInt64(Date().timeIntervalSince1970))
        let outcome: ImportOutcome = ParallelLoop.onAllCores {
            importer.importBlocks(new.map(\.block), known: known, now: now)
        }
        state = outcome.state
        // Blocks that aren't executed get their receipts from the file.
        var batch: WriteBatch = WriteBatch()
        for (head, filed) in zip(outcome.imported, new) {
            guard try !chain.hasRecord(in: .receipts, number: head.number, hash: head.hash) else { continue }
            batch.put(receipts: filed.receipts ?? [], number: head.number, hash: head.hash)
        }
        if !batch.isEmpty { try chain.store.write(batch, durable: false) }
        guard let failure = outcome.failure else { return }
        if case .storage(let error) = failure.error.reason { throw error }
        throw Self.rejection(entry, "\(failure.error)")
    }

    static func rejection(_ entry: HistoryManifest.File, _ reason: String) -> HistoryError {
        .invalid("\(entry.name) is rejected: \(reason); check that the name belongs to a publisher of this chain")
    }
}
