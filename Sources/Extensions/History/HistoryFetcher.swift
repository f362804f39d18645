import StarlingArchives
import StarlingBencode
import StarlingBlocks
package import StarlingPrimitives
import StarlingStorage

/// Downloads the files of a name that the database or the node's shards need, one at a time.
package struct HistoryFetcher {
    private let context: HistoryContext
    private let importer: HistoryImporter
    private var follower: NameFollower
    private var retriever: FileRetriever
    private var holder: ShardHolder?
    /// The info hash of the manifest whose shards the holder has loaded.
    private var loaded: Hash20?
    /// The last manifest for which this node had all of its shards.
    private var held: HistoryManifest?
    /// Files whose wanted blocks are stored, although the node may not have closed their gaps yet.
    private var stored: Set<Hash20> = []
    private var rejected: Set<Hash20> = []
    private var lastWarning: String?
    /// Whether a running node needs the remaining disk space. No file is begun meanwhile.
    package var isDiskLow: @Sendable () -> Bool = { false }

    package init(_ name: HistoryName, into importer: HistoryImporter, _ context: HistoryContext) throws {
        (self.context, self.importer, retriever) = (context, importer, FileRetriever(context))
        follower = NameFollower(name, genesis: try importer.chain.canonicalHash(0) ?? .zero, context)
    }

    /// Makes this node a holder, which also keeps and seeds a share of each file.
    package mutating func hold(_ share: HistoryShare, node: NodeID) {
        holder = ShardHolder(share, of: follower.name, node: node, context)
        retriever.reusesProviders = false
    }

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
                    try await process(manifest)
                    if importsState, let snapshot = manifest.snapshot {
                        try await importState(snapshot, manifest.layout)
                    }
                    try await retriever.discard()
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
        let census = holder.map { HolderCensus(name: follower.name, node: $0.node, context: context).start() }
        defer { census?.cancel() }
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
                try await retriever.expire()
                if try await holder?.removeDamaged() == true {
                    held = nil
                    updateHealth()
                }
                defer { updateHealth() }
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
        guard let current = follower.current, current.infoHash != loaded else { return }
        try await holder?.load(current.manifest, infoHash: current.infoHash)
        let chain = importer.chain
        try await holder?.prune(to: current.manifest, chain: chain)
        // Only the first load updates the health, so that after a newer manifest the node still counts as a holder
        // during its first attempt at the new files.
        if loaded == nil { updateHealth() }
        loaded = current.infoHash
    }

    private func updateHealth() {
        guard let holder, let manifest = follower.manifest, manifest.layout == holder.layout else { return }
        let missing = manifest.allFiles.map(holder.missing).filter { !$0.isEmpty }
        context.health.update(
            layout: manifest.layout, missingFiles: missing.count,
            completeShards: Set(holder.indices).subtracting(missing.joined()).sorted())
    }

    /// Returns the files that the database needs, and then those that only the holder needs.
    private mutating func plan(_ manifest: HistoryManifest) async throws -> [(
        file: HistoryManifest.File, hasBlocks: Bool
    )] {
        let head = try importer.head()
        let gaps = try importer.gaps()
        // Files up to the head go newest first, because gaps close downwards. Later files extend the chain in order.
        let files =
            manifest.files.filter { $0.blocks.lowerBound <= head }.reversed()
            + manifest.files.filter { $0.blocks.lowerBound > head }
        var forBlocks: [HistoryManifest.File] = []
        var forShards: [(rank: Hash32, file: HistoryManifest.File)] = []
        for file in files + (manifest.snapshot.map { [$0] } ?? []) where !rejected.contains(file.infoHash) {
            try await holder?.reload(file)
            if file != manifest.snapshot, !stored.contains(file.infoHash),
                importer.isOffline || gaps.contains(where: file.blocks.overlaps)
            {
                if try await importer.needs(file.blocks) {
                    forBlocks.append(file)
                    continue
                }
                if file.blocks.upperBound <= head + 1 { stored.insert(file.infoHash) }
            }
            if let holder, !holder.missing(of: file).isEmpty { forShards.append((holder.rank(of: file), file)) }
        }
        return forBlocks.map { ($0, true) } + forShards.sorted { $0.rank < $1.rank }.map { ($0.file, false) }
    }

    private mutating func process(_ manifest: HistoryManifest) async throws {
        let work = try await plan(manifest)
        let total: UInt64 = work.reduce(0) { $0 + $1.file.size }
        var (done, unavailable): (UInt64, HistoryError?) = (0, nil)
        for (number, (file, hasBlocks)) in work.enumerated() {
            guard !isDiskLow() else {
                throw HistoryError.local("fetching is paused, because the disk is nearly full; free some space")
            }
            // After an unavailable file, the chain can't grow any further.
            let last: UInt64 = try importer.head()
            let first = max(file.blocks.lowerBound, importer.range.lowerBound)
            guard first <= last + 1 || !hasBlocks else {
                throw unavailable
                    ?? .local(
                        "the chain ends with block \(last), and the import continues with block "
                            + "\(first): sync the node first, and fetch again")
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
                guard follower.manifest == manifest else { throw HistoryError.unavailable(text) }
            }
            done += file.size
        }
        if let unavailable { throw unavailable }
        try await retriever.tidy()
        guard let indices = holder?.indices, held != manifest,
            manifest.allFiles.allSatisfy({ holder?.missing(of: $0) == [] })
        else { return }
        let chain = importer.chain
        try await holder?.prune(to: manifest, chain: chain)
        held = manifest
        let list: String = indices.map(String.init).joined(separator: ", ")
        context.report(
            .info("seeding shard \(list) of \(manifest.layout.totalShards) for all \(manifest.allFiles.count) files"))
    }

    private mutating func process(
        _ file: HistoryManifest.File, _ layout: HistoryManifest.Layout, hasBlocks: Bool,
        progress: (UInt64, String) -> Void
    ) async throws {
        do {
            let shards = try await holder?.paths(of: file) ?? [:]
            // The download and the import each count as half of the file's progress.
            let path: String = try await retriever.retrieve(file, layout, held: shards) {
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
                    .info(
                        "stored \(file.blocks.clamped(to: importer.range).blockText) from \(retriever.usedShards ? "shards" : "the whole file")"
                    ))
            }
            try await holder?.add(file, at: path)
        } catch HistoryError.invalid(let text) {
            rejected.insert(file.infoHash)
            try await retriever.discard()
            throw HistoryError.invalid(text)
        }
        try await retriever.tidy()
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
        if let snapshot {
            context.report(.info("imported the state of block \(snapshot.block.number): \(snapshot.accounts) accounts"))
        }
    }
}
