import StarlingArchives
import StarlingBencode
import StarlingPrimitives
import StarlingStorage

/// The files that a publisher knows from its exports and from manifests, and its copies of them.
struct PublishedFiles {
    private typealias Origin = (layout: HistoryManifest.Layout, isSnapshot: Bool)

    private let chain: ChainStore
    private let context: HistoryContext
    private var known: [HistoryManifest.File: Origin] = [:]
    private var seeded: SeededFiles
    /// The SHA-256 of each seeded file, by info hash.
    private var checksums: [Hash20: Hash32] = [:]
    private var mirror: (entries: [MirrorIndex.Entry], stamps: [FileStamp?])?

    init(_ chain: ChainStore, _ context: HistoryContext) {
        self.chain = chain
        self.context = context
        seeded = SeededFiles(context)
    }

    /// Whether an intact copy is on disk.
    func has(_ file: HistoryManifest.File) -> Bool { seeded.contains(file.infoHash) }

    /// Records the files of a manifest, and seeds those that are on disk.
    mutating func add(_ manifest: HistoryManifest) async throws {
        for file in manifest.allFiles {
            known[file] = (manifest.layout, file == manifest.snapshot)
            try await load(file)
        }
    }

    /// Seeds a file if it is on disk and intact.
    mutating func load(_ file: HistoryManifest.File) async throws {
        guard !has(file) else { return }
        try Task.checkCancellation()
        context.report(.progress(done: 0, total: 1, "checking \(file.name)"))
        guard let checksum = try? FileChecksum.sha256(of: context.directory.path(.files, file.name)) else { return }
        checksums[file.infoHash] = checksum
        try await seeded.add(file.infoHash, name: file.name, in: context.directory.filesPath)
    }

    /// Returns whether a file was lost or damaged.
    mutating func removeDamaged() async throws -> Bool { try await seeded.removeDamaged() }

    /// Returns a manifest with the longest known file for each range of blocks, and the newest snapshot.
    ///
    /// A file stays listed even if this node has neither it nor its blocks. Only a conflicting canonical block removes it.
    func manifest(_ layout: HistoryManifest.Layout) throws -> HistoryManifest {
        func rank(_ file: HistoryManifest.File) -> (UInt64, Int, Hash20) {
            (file.blocks.upperBound, has(file) ? 1 : 0, file.infoHash)
        }
        let orphans = try orphans()
        var manifest = HistoryManifest(genesis: try chain.canonicalHash(0) ?? .zero, layout: layout, files: [])
        for (file, origin) in known.sorted(by: { rank($0.key) > rank($1.key) }) {
            guard origin.layout == layout, !orphans.contains(file) else { continue }
            if origin.isSnapshot {
                manifest.snapshot = manifest.snapshot ?? file
            } else if file.blocks.upperBound <= manifest.files.last?.blocks.lowerBound ?? .max {
                manifest.files.append(file)
            }
        }
        manifest.files.reverse()
        return manifest
    }

    /// Deletes the files whose replacements are on disk, and moves those of abandoned branches to `orphaned`.
    mutating func prune(to manifest: HistoryManifest) async throws {
        let listed = Set(manifest.allFiles)
        let orphans = try orphans()
        for (file, origin) in known where !listed.contains(file) {
            if orphans.contains(file) {
                try setAside(file.name, because: "its blocks are no longer canonical")
            } else {
                guard let new = try manifest.replacements(for: file, isSnapshot: origin.isSnapshot, chain: chain) else {
                    continue
                }
                for other in new { try await seeded.check(other.infoHash) }
                guard new.allSatisfy(has) else { continue }
                if !listed.contains(where: { $0.name == file.name }) {
                    try context.directory.remove(file.name, in: .files)
                }
            }
            if !listed.contains(where: { $0.infoHash == file.infoHash }) { await seeded.remove(file.infoHash) }
            try ExportRecords(directory: context.directory).remove(file, isSnapshot: origin.isSnapshot)
            known[file] = nil
        }
    }

    /// Writes the files that make the directory an HTTP mirror, unless they are up to date.
    mutating func updateMirror(_ manifest: HistoryManifest) throws {
        let entries = manifest.files.filter(has).compactMap { file in
            checksums[file.infoHash].map { MirrorIndex.Entry(name: file.name, blocks: file.blocks, checksum: $0) }
        }
        let paths = [MirrorIndex.pageName, MirrorIndex.checksumsName].map { context.directory.path(.files, $0) }
        guard entries != mirror?.entries || paths.map(FileStamp.init) != mirror?.stamps else { return }
        if HistoryDirectory.smallFile(paths[0])?.starts(with: MirrorIndex.pageStart.utf8) != true {
            try setAside(MirrorIndex.pageName, because: "the list of the published files needs its name")
        }
        for (name, text) in MirrorIndex.contents(entries) {
            try context.directory.write(Array(text.utf8), as: name, in: .files)
        }
        mirror = (entries, paths.map(FileStamp.init))
    }

    /// The files that conflict with the canonical chain, and the files above the head that follow them.
    private func orphans() throws -> Set<HistoryManifest.File> {
        let conflicting = try known.keys.filter { try $0.isCanonical(in: chain) == false }
        return try Set(conflicting.isEmpty ? [] : known.keys.filter { try $0.isCanonical(in: chain) != true })
    }

    private func setAside(_ name: String, because reason: String) throws {
        let path = context.directory.path(.files, name)
        guard FileStamp(path) != nil else { return }
        let taken = Set(context.directory.names(in: .orphaned))
        let free = ([name] + (0...taken.count).map { "\(name).\($0 + 1)" }).first { !taken.contains($0) } ?? name
        try HistoryDirectory.move(path, to: free, in: context.directory.path(.orphaned))
        context.report(.warning("moved \(name) to \(context.directory.path(.orphaned)), because \(reason)"))
    }
}
