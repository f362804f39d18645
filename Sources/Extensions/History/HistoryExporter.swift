import StarlingArchives
import StarlingBencode
import StarlingBlocks
import StarlingFiles
import StarlingPrimitives
import StarlingRuntime
package import StarlingStorage
import StarlingTorrent

/// Writes the final blocks of a chain to files. Each export returns a manifest of its one file.
package struct HistoryExporter: Sendable {
    /// On a chain without finality, blocks this far below the head are exported. Pruning nodes keep at least twice as many.
    package static let defaultDepth: UInt64 = 64

    let chain: ChainStore
    package internal(set) var layout: HistoryManifest.Layout
    /// Applies the operator's options to the layout of an earlier manifest that the seeder merges.
    package var layoutOptions: @Sendable (HistoryManifest.Layout) -> HistoryManifest.Layout = { $0 }
    private let network: String
    private let depth: UInt64

    /// - Parameter network: the prefix of the file names.
    package init(_ chain: ChainStore, network: String, layout: HistoryManifest.Layout, depth: UInt64) {
        (self.chain, self.network, self.layout, self.depth) = (chain, network, layout, depth)
    }

    /// The block after the last one that may be exported.
    func end() throws -> UInt64 {
        if let finalized = try chain.newest(.finalized) { return finalized.number + 1 }
        let end: UInt64 = (try chain.head()?.number ?? 0) + 1
        return end - min(end, depth)
    }

    func export(_ blocks: Range<UInt64>, _ context: HistoryContext, progress: (Double) -> Void) throws
        -> HistoryManifest
    {
        var writer: EreWriter = try EreWriter(ClosedRange(blocks), of: chain)
        let scratch: String = try context.directory.scratch()
        let lastHash: Hash32 = try chain.canonicalHash(blocks.upperBound - 1) ?? .zero
        let output: OutputFile = try OutputFile(scratch + "/export")
        while let bytes = try writer.next() {
            try Task.checkCancellation()
            try output.write(bytes)
            progress(writer.progress)
        }
        try output.finish()
        return try record(
            scratch + "/export", name: writer.name(network: network), blocks, lastHash, isSnapshot: false,
            context.directory)
    }

    func exportState(after number: UInt64, _ context: HistoryContext) throws -> HistoryManifest {
        let path: String = try context.directory.scratch() + "/export"
        let block: BlockID = try StateSnapshot.export(from: chain, block: number, to: path) { _, share, _ in
            context.report(
                .progress(done: UInt64(share * 1_000), total: 1_000, "exporting the state of block \(number)"))
            return !Task.isCancelled
        }.block
        let name: String = "\(network)-state-\(number)-\(block.hash.hex.prefix(8)).snapshot"
        return try record(path, name: name, number..<number + 1, block.hash, isSnapshot: true, context.directory)
    }

    /// Moves a complete file into the `files` area, replacing any damaged copy.
    func install(_ source: String, as name: String, _ blocks: Range<UInt64>, _ directory: HistoryDirectory) throws {
        let path = directory.path(.files, name)
        // A file name identifies only the last block, so a longer file of another layout can have the same one.
        if let existing = BlockFile.blocks(ofArchive: path), existing.lowerBound < blocks.lowerBound,
            try max(1, existing.lowerBound) < ChainHistory(chain).firstCompleteBlock()
        {
            throw HistoryError.local(
                "a shorter file would overwrite \(path), which has blocks that this node has pruned: keep the earlier "
                    + "--history-file-blocks, or restore the blocks with 'db import \(directory.filesPath)'")
        }
        try HistoryDirectory.move(source, to: name, in: directory.filesPath)
    }

    /// Gives a new file its name, hashes it, and records the result.
    private func record(
        _ temporary: String, name: String, _ blocks: Range<UInt64>, _ lastHash: Hash32, isSnapshot: Bool,
        _ directory: HistoryDirectory
    ) throws -> HistoryManifest {
        let path: String = directory.path(.files, name)
        try install(temporary, as: name, blocks, directory)
        let metainfo: Metainfo = try Metainfo.ofFile(name, in: directory.filesPath)
        var file: HistoryManifest.File = HistoryManifest.File(
            name: name, blocks: blocks, lastHash: lastHash, size: metainfo.totalLength, infoHash: metainfo.infoHash,
            cid: try CID(ofFile: path) { _ in !Task.isCancelled }.description, shards: [])
        // The publisher keeps no shards. Hashing a few at a time needs only as much space as the file.
        for first in stride(from: 0, to: layout.totalShards, by: layout.dataShards) {
            file.shards += try shardHashes(
                Array(first..<min(layout.totalShards, first + layout.dataShards)), of: file, directory)
        }
        try directory.keep(only: [], in: .scratch)
        let record = HistoryManifest(
            genesis: try chain.canonicalHash(0) ?? .zero, layout: layout, files: isSnapshot ? [] : [file],
            snapshot: isSnapshot ? file : nil)
        try ExportRecords(directory: directory).write(record)
        return record
    }

    private func shardHashes(_ indices: [Int], of file: HistoryManifest.File, _ directory: HistoryDirectory) throws
        -> [Hash20]
    {
        let scratch: String = try directory.scratch()
        var (sizes, failure): ([Int: UInt64], (any Error)?) = ([:], nil)
        do {
            // Unlike `writeShards`, this doesn't sync the shards to disk.
            try layout.code.encode(directory.path(.files, file.name), indices: indices) { _ in
                failure == nil && !Task.isCancelled
            } output: { index, bytes in
                do {
                    try DiskFiles().write(bytes[...], to: "\(scratch)/\(file.shardName(index))", at: sizes[index] ?? 0)
                } catch {
                    failure = error
                }
                sizes[index, default: 0] += UInt64(bytes.count)
            }
        } catch {
            throw failure ?? error
        }
        if let failure { throw failure }
        return try indices.map { try Metainfo.ofFile(file.shardName($0), in: scratch).infoHash }
    }
}
