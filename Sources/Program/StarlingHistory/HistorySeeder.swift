import KeyValue
import Primitives
import StarlingBencode
import StarlingDHT
import StarlingTorrent
import Storage

/// Exports a chain's history, seeds the files, and publishes their manifest under the data directory's name.
package struct HistorySeeder {
    private static let snapshotKey: String = "state"

    package let name: HistoryName
    private let key: DHTSigningKey
    private let exporter: HistoryExporter
    private let context: HistoryContext
    /// The seeded files, by the key of their entry.
    private var seeded: [String: HistoryManifest.File] = [:]
    /// Replaced files, which are seeded until the manifest no longer lists them.
    private var replaced: [Hash20] = []
    /// The newest manifest, of this run or an earlier one.
    private var previous: SignedManifest?
    private var isPublished: Bool = false
    private var lastOmission: String?

    package init(_ exporter: HistoryExporter, _ context: HistoryContext) throws {
        key = try context.directory.signingKey()
        (name, self.exporter, self.context) = (HistoryName(key.publicKey), exporter, context)
        previous = SignedManifest.stored(name, in: context.directory)
        guard let layout = previous?.manifest.layout, layout != exporter.layout else { return }
        throw HistoryError.local(
            "this history was published with \(layout.fileBlocks) blocks per file and \(layout.dataShards) of "
                + "\(layout.totalShards) shards: keep these settings, or delete \(context.directory.path(.names)) to replace all files"
        )
    }

    /// The layout of the manifest that a directory has published; nil if it has published none.
    package static func publishedLayout(in directory: HistoryDirectory) throws -> HistoryManifest.Layout? {
        SignedManifest.stored(HistoryName(try directory.signingKey().publicKey), in: directory)?.manifest.layout
    }

    /// Exports what is new, and publishes the manifest.
    ///
    /// - Parameters:
    ///   - includesRest: whether the blocks after the last full file get a shorter one, which a later call replaces.
    ///   - includesState: whether the state after the last exported block is shared too.
    @discardableResult
    package mutating func update(includesRest: Bool, includesState: Bool = false) async throws -> HistoryManifest {
        var (files, keys): ([HistoryManifest.File], [String]) = ([], [])
        let (end, size): (UInt64, UInt64) = (try exporter.end(), UInt64(exporter.layout.fileBlocks))
        let available: UInt64 = try ChainHistory(exporter.chain).firstCompleteBlock()
        let listed: [HistoryManifest.File] = previous?.manifest.files ?? []
        var omitted: [Range<UInt64>] = []
        for first in stride(from: 0, to: end, by: UInt64.Stride(size)) {
            try Task.checkCancellation()
            let (blocks, key): (Range<UInt64>, String) = (first..<min(end, first + size), String(first))
            var file: HistoryManifest.File? = try await reuse(key)
            if file?.blocks.count ?? 0 < blocks.count, includesRest || blocks.count == size {
                if max(first, 1) >= available {
                    let export: HistoryExporter.Export = try exporter.export(blocks, as: key, context) {
                        [context] share in
                        let done: UInt64 = first + UInt64(share * Double(blocks.count))
                        context.report(.progress(done: done, total: end, "exporting \(blocks.blockText)"))
                    }
                    file = try await seed(export, as: key)
                } else {
                    omitted.append((file?.blocks.upperBound ?? first)..<blocks.upperBound)
                }
            }
            // A lost file stays in the manifest, or the holders would delete the only remaining copy.
            file = try file ?? listed.first { try $0.blocks.lowerBound == first && exporter.isCanonical($0) }
            guard let file else { continue }
            files.append(file)
            keys.append(key)
        }
        if let first = omitted.first, let last = omitted.last {
            let text: String =
                "\(omitted.reduce(0) { $0 + $1.count }) of the \((first.lowerBound..<last.upperBound).blockText) can't be exported: "
                + "this node pruned them (--history), or never downloaded them"
            context.warn(HistoryError.local(text), last: &lastOmission)
        }
        var snapshot: HistoryManifest.File?
        if includesState, let last = files.last?.blocks.last {
            snapshot = try await reuse(Self.snapshotKey)
            if snapshot?.blocks.last != last {
                snapshot = try await seed(
                    exporter.exportState(after: last, as: Self.snapshotKey, context), as: Self.snapshotKey)
            }
            keys.append(Self.snapshotKey)
        }
        let manifest: HistoryManifest = try exporter.manifest(files, snapshot: snapshot)
        if !files.isEmpty { try await publish(manifest, keys: keys) }
        return manifest
    }

    /// Publishes each full file once its blocks are final, until the task is cancelled.
    package mutating func follow() async {
        var (done, lastWarning): ([UInt64], String?) = ([], nil)
        while !Task.isCancelled {
            var pause: Duration = context.timing.poll
            do {
                let size: UInt64 = UInt64(exporter.layout.fileBlocks)
                let firstFile: UInt64 = (try ChainHistory(exporter.chain).firstCompleteBlock() + size - 1) / size
                if case let state = [firstFile, try exporter.end() / size], state != done {
                    try await update(includesRest: false)
                    done = state
                }
            } catch {
                context.warn(error, last: &lastWarning)
                pause = context.timing.patience
            }
            try? await Task.sleep(for: pause)
        }
    }

    private mutating func reuse(_ key: String) async throws -> HistoryManifest.File? {
        if let file = seeded[key], try exporter.isCanonical(file) { return file }
        guard let export = try exporter.recorded(key, in: context.directory) else { return nil }
        context.report(.progress(done: 0, total: 1, "checking \(export.file.name)"))
        return try await seed(export, as: key)
    }

    private mutating func seed(_ export: HistoryExporter.Export, as key: String) async throws -> HistoryManifest.File {
        try await context.network.seed(export.metainfo, from: context.directory.filesPath)
        if let old = seeded.updateValue(export.file, forKey: key), old != export.file { replaced.append(old.infoHash) }
        return export.file
    }

    private mutating func publish(_ manifest: HistoryManifest, keys: [String]) async throws {
        guard !isPublished || manifest != previous?.manifest else { return }
        let signed: SignedManifest =
            try previous.flatMap { $0.manifest == manifest ? $0 : nil }
            ?? SignedManifest(manifest, key: key, after: previous?.value, in: context.directory)
        try await signed.share(replacing: previous, context)
        (previous, isPublished) = (signed, true)
        for key in Set(seeded.keys).subtracting(keys) {
            replaced += seeded.removeValue(forKey: key).map { [$0.infoHash] } ?? []
        }
        for hash in replaced { await context.network.remove(hash) }
        replaced = []
        try context.directory.keep(only: keys, in: .entries)
        try context.directory.keep(only: manifest.allFiles.map(\.name), in: .files)
        context.report(.info("published \(manifest.summary)"))
    }
}
