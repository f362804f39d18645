import Files
import Foundation
import Primitives
import StarlingArchives
import StarlingBencode
import StarlingTorrent

/// Keeps and seeds a node's shards of each file.
struct ShardHolder {
    private let share: HistoryShare
    private let node: NodeID
    private let context: HistoryContext
    private var seeded: Set<Hash20> = []
    private var layout: HistoryManifest.Layout = HistoryManifest.Layout()
    private(set) var indices: [Int] = []

    init(_ share: HistoryShare, node: NodeID, _ context: HistoryContext) {
        (self.share, self.node, self.context) = (share, node, context)
    }

    /// Seeds the shards of a manifest that are on disk and intact.
    mutating func load(_ manifest: HistoryManifest) async throws {
        (layout, indices) = (manifest.layout, share.indices(of: node, in: manifest.layout))
        for file in manifest.allFiles {
            for index in missing(of: file) {
                try Task.checkCancellation()
                _ = try await seedIfIntact(file, index)
            }
        }
    }

    func missing(of file: HistoryManifest.File) -> [Int] { indices.filter { !seeded.contains(file.shards[$0]) } }

    func paths(of file: HistoryManifest.File) -> [Int: String] {
        let held: [Int] = indices.filter { seeded.contains(file.shards[$0]) }
        return Dictionary(uniqueKeysWithValues: held.map { ($0, "\(folder(file, $0))/\(file.shardName($0))") })
    }

    /// Computes the missing shards from the whole file.
    mutating func add(_ file: HistoryManifest.File, at path: String) async throws {
        for index in missing(of: file) {
            try? FileManager.default.removeItem(atPath: folder(file, index))
            try Folder.make(folder(file, index))
            try layout.code.writeShards(of: path, to: [index: "\(folder(file, index))/\(file.shardName(index))"]) { _ in
                !Task.isCancelled
            }
            guard try await !seedIfIntact(file, index) else { continue }
            try FileManager.default.removeItem(atPath: folder(file, index))
            throw HistoryError.invalid(
                "shard \(index) of \(file.name) doesn't match the manifest: report this to the name's publisher")
        }
    }

    /// Deletes the shards of files that the manifest has replaced. Call it once the new ones are held.
    mutating func prune(to manifest: HistoryManifest) async throws {
        let wanted: [Hash20] = manifest.allFiles.flatMap { file in indices.map { file.shards[$0] } }
        for hash in seeded.subtracting(wanted) { await context.network.remove(hash) }
        seeded.formIntersection(wanted)
        try context.directory.keep(only: wanted.map(\.hex), in: .shards)
    }

    private func folder(_ file: HistoryManifest.File, _ index: Int) -> String {
        context.directory.path(.shards, file.shards[index].hex)
    }

    private mutating func seedIfIntact(_ file: HistoryManifest.File, _ index: Int) async throws -> Bool {
        guard let metainfo = try? Metainfo.ofFile(file.shardName(index), in: folder(file, index)),
            metainfo.infoHash == file.shards[index]
        else { return false }
        try await context.network.seed(metainfo, from: folder(file, index))
        seeded.insert(metainfo.infoHash)
        return true
    }
}
