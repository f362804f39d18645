import Chain
package import Primitives
import StarlingBencode
import StarlingSnapshots
import Storage

/// Downloads the files of a name that the database or the node's shards need, one at a time.
package struct HistoryFetcher {
    private let context: HistoryContext
    private let importer: HistoryImporter
    private var follower: NameFollower
    private var retriever: FileRetriever
    private var holder: ShardHolder?
    /// The manifest whose shards the holder has loaded, and the last one whose shards were complete.
    private var loaded: HistoryManifest?
    private var held: HistoryManifest?
    /// Files whose wanted blocks are stored, although the node may not have closed their gaps yet.
    private var stored: Set<Hash20> = []
    private var rejected: Set<Hash20> = []
    private var lastWarning: String?

    package init(_ name: HistoryName, into importer: HistoryImporter, _ context: HistoryContext) throws {
        (self.context, self.importer, retriever) = (context, importer, FileRetriever(context))
        follower = NameFollower(name, genesis: try importer.chain.canonicalHash(0) ?? .zero, context)
    }

    /// Keeps and seeds a share of each file too.
    package mutating func hold(_ share: HistoryShare, node: NodeID) { holder = ShardHolder(share, node: node, context) }

    /// Returns once all wanted files of the manifest are stored. It waits for peers until the task is cancelled.
    ///
    /// - Parameter importsState: whether the manifest's state snapshot is imported afterwards.
    package mutating func fetch(importsState: Bool = false) async throws -> HistoryManifest {
        try await follower.restore()
        while true {
            do {
                try await refresh()
                if let manifest = follower.manifest {
                    guard !importsState || manifest.snapshot != nil else {
                        throw HistoryError.local("the manifest has no state snapshot: fetch without --state")
                    }
                    try importer.reopenPrunedBlocks()
                    try await process(manifest)
                    if importsState, let snapshot = manifest.snapshot {
                        try await importState(snapshot, manifest.layout)
                    }
                    return manifest
                }
            } catch HistoryError.unavailable(let text) {
                context.warn(HistoryError.unavailable(text), last: &lastWarning)
            }
            if let lastWarning { context.report(.progress(done: 0, total: 1, lastWarning)) }
            try await Task.sleep(for: context.timing.poll)
        }
    }

    /// Follows the name and the node's gaps until the task is cancelled. Errors are reported, and the work is tried again.
    package mutating func follow() async {
        var nameWarning: String?
        while !Task.isCancelled {
            var pause: Duration = context.timing.poll
            do {
                try await follower.restore()
                try await loadShards()
                try await follower.refresh()
            } catch {
                context.warn(error, last: &nameWarning)
            }
            do {
                try await loadShards()
                if let manifest = follower.manifest { try await process(manifest) }
            } catch {
                context.warn(error, last: &lastWarning)
                // A full disk would otherwise cause a download each second.
                if !(error is HistoryError) { pause = context.timing.patience }
            }
            try? await Task.sleep(for: pause)
        }
    }

    /// A manifest from an earlier run is used if the name can't be resolved.
    private mutating func refresh() async throws {
        do { try await follower.refresh() } catch HistoryError.unavailable(let text) where follower.manifest != nil {
            context.warn(HistoryError.unavailable(text), last: &lastWarning)
        }
    }

    private mutating func loadShards() async throws {
        guard let manifest = follower.manifest, manifest != loaded else { return }
        try await holder?.load(manifest)
        loaded = manifest
    }

    private mutating func process(_ manifest: HistoryManifest) async throws {
        let (head, gaps): (UInt64, [Range<UInt64>]) = try (importer.head(), importer.gaps())
        var work: [(file: HistoryManifest.File, hasBlocks: Bool)] = []
        // Gaps close from the top, and the chain grows from its head.
        let files: [HistoryManifest.File] =
            manifest.files.filter { $0.blocks.lowerBound <= head }.reversed()
            + manifest.files.filter { $0.blocks.lowerBound > head }
        for file in files + (manifest.snapshot.map { [$0] } ?? []) where !rejected.contains(file.infoHash) {
            let hasBlocks: Bool = file == manifest.snapshot ? false : try await needsBlocks(of: file, head: head, gaps)
            if hasBlocks || holder?.missing(of: file).isEmpty == false { work.append((file, hasBlocks)) }
        }
        let total: UInt64 = work.reduce(0) { $0 + $1.file.size }
        var (done, unavailable): (UInt64, HistoryError?) = (0, nil)
        for (number, (file, hasBlocks)) in work.enumerated() {
            // After an unavailable file, the chain can't grow any further.
            let last: UInt64 = try importer.head()
            guard file.blocks.lowerBound <= last + 1 || !hasBlocks else {
                throw unavailable
                    ?? .local(
                        "the chain ends with block \(last), and the manifest continues with block "
                            + "\(file.blocks.lowerBound): sync the node first, and fetch again")
            }
            do {
                try await process(file, manifest.layout, hasBlocks: hasBlocks) { [context, done] bytes, text in
                    context.report(
                        .progress(
                            done: done + min(bytes, file.size), total: total,
                            "file \(number + 1) of \(work.count): \(text)"))
                }
            } catch HistoryError.unavailable(let text) {
                unavailable = .unavailable(text)
                // A newer manifest may have replaced the file.
                try await refresh()
                guard follower.manifest == manifest else { break }
            }
            done += file.size
        }
        if let unavailable { throw unavailable }
        guard let indices = holder?.indices, held != manifest,
            manifest.allFiles.allSatisfy({ holder?.missing(of: $0) == [] })
        else { return }
        try await holder?.prune(to: manifest)
        held = manifest
        let list: String = indices.map(String.init).joined(separator: ", ")
        context.report(
            .info("seeding shard \(list) of \(manifest.layout.totalShards) for all \(manifest.allFiles.count) files"))
    }

    private mutating func needsBlocks(of file: HistoryManifest.File, head: UInt64, _ gaps: [Range<UInt64>]) async throws
        -> Bool
    {
        if file.blocks.upperBound - 1 > head {
            switch importer.mode {
            case .offline(.some): return true
            // The node is still downloading these headers. Waiting for them saves a second download.
            case .online: return false
            case .offline(nil): break
            }
        }
        guard !stored.contains(file.infoHash), gaps.contains(where: file.blocks.overlaps) else { return false }
        if try importer.lacksRecords(in: gaps.map { $0.clamped(to: file.blocks) }) { return true }
        // An earlier run has stopped between storing and indexing.
        try await importer.index(file.blocks)
        stored.insert(file.infoHash)
        return false
    }

    private mutating func process(
        _ file: HistoryManifest.File, _ layout: HistoryManifest.Layout, hasBlocks: Bool,
        progress: (UInt64, String) -> Void
    ) async throws {
        do {
            // The download and the import each count as half of the file's progress.
            let path: String = try await retriever.retrieve(file, layout, held: holder?.paths(of: file) ?? [:]) {
                progress(hasBlocks ? $0 / 2 : $0, $1)
            }
            if hasBlocks {
                try importer.store(file, at: path) { number in
                    let done: UInt64 = file.size * (number - file.blocks.lowerBound) / UInt64(file.blocks.count)
                    progress((file.size + done) / 2, "verifying block \(number)")
                }
                try await importer.index(file.blocks)
                stored.insert(file.infoHash)
                context.report(
                    .info("stored \(file.blocks.blockText) from \(retriever.usedShards ? "shards" : "the whole file")"))
            }
            try await holder?.add(file, at: path)
        } catch HistoryError.invalid(let text) {
            rejected.insert(file.infoHash)
            try retriever.discard()
            throw HistoryError.invalid(text)
        }
        try retriever.discard()
    }

    private mutating func importState(_ file: HistoryManifest.File, _ layout: HistoryManifest.Layout) async throws {
        guard try importer.chain.stateHead()?.block.number ?? 0 < file.blocks.lowerBound else { return }
        let path: String = try await retriever.retrieve(file, layout, held: [:]) { [context] bytes, text in
            context.report(.progress(done: bytes, total: file.size, text))
        }
        let snapshot: StateSnapshot? = try StateSnapshot.import(path, into: importer.chain) {
            [context] phase, share, _ in
            context.report(.progress(done: UInt64(share * 1_000), total: 1_000, "state snapshot: \(phase.rawValue)"))
            return !Task.isCancelled
        }
        try retriever.discard()
        if let snapshot {
            context.report(.info("imported the state of block \(snapshot.block.number): \(snapshot.accounts) accounts"))
        }
    }
}
