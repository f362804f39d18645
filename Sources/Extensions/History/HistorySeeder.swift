package import StarlingBencode
import StarlingDHT
import StarlingPrimitives
import StarlingStorage

/// Exports a chain's history, seeds the files, and publishes their manifest under the data directory's name.
package struct HistorySeeder {
    package let name: HistoryName
    private let key: DHTSigningKey
    private let context: HistoryContext
    private var exporter: HistoryExporter
    private var files: PublishedFiles
    private var retriever: FileRetriever
    /// The newest manifest that this data directory has published.
    private var previous: SignedManifest?
    /// The last manifest that `merge` has loaded, until this run publishes its own.
    private var inherited: HistoryManifest?
    /// The newest known DHT value of the name.
    private var newest: SignedValue?
    /// Whether no newer value is to be expected, because the key is unused or the DHT has returned the name.
    private var isNameConfirmed: Bool
    private var isLoaded: Bool = false
    private var isPublished: Bool = false
    private var failedRestores: Int = 0
    private var lastOmission: String?

    package init(_ exporter: HistoryExporter, _ context: HistoryContext) throws {
        self.exporter = exporter
        self.context = context
        key = try context.directory.signingKey()
        name = HistoryName(key.publicKey)
        files = PublishedFiles(exporter.chain, context)
        retriever = FileRetriever(context)
        previous = SignedManifest.stored(name, in: context.directory)
        newest = previous?.value
        isNameConfirmed = context.directory.isUnused(name)
        guard let manifest = previous?.manifest else { return }
        try manifest.checkGenesis(exporter.chain.canonicalHash(0) ?? .zero)
        guard manifest.layout != exporter.layout else { return }
        throw HistoryError.local(
            "this history was published with \(manifest.layout.summary): keep these settings, or, if the node has all "
                + "published blocks, delete \(context.directory.path(.names)) to replace all files")
    }

    /// The layout of the manifest that a directory has published; nil if it has published none.
    package static func publishedLayout(in directory: HistoryDirectory) throws -> HistoryManifest.Layout? {
        SignedManifest.stored(HistoryName(try directory.signingKey().publicKey), in: directory)?.manifest.layout
    }

    /// Makes the next manifest list the files of an earlier one too.
    package mutating func merge(_ infoHash: Hash20) async throws {
        let manifest = try await ManifestFile.obtain(infoHash, context).manifest
        try manifest.checkGenesis(exporter.chain.canonicalHash(0) ?? .zero)
        try await files.add(manifest)
        exporter.layout = exporter.layoutOptions(manifest.layout)
        inherited = manifest
    }

    /// Exports what is new or lost, and publishes the manifest.
    ///
    /// - Parameters:
    ///   - includesRest: whether the blocks after the last full file get a shorter one, which a later call replaces.
    ///   - includesState: whether to export the state after the last exported block. Otherwise an earlier snapshot stays listed.
    @discardableResult
    package mutating func update(includesRest: Bool, includesState: Bool = false) async throws -> HistoryManifest {
        if !isLoaded {
            let genesis = try exporter.chain.canonicalHash(0)
            for record in ExportRecords(directory: context.directory).all where record.genesis == genesis {
                try await files.add(record)
            }
            if let previous { try await files.add(previous.manifest) }
            isLoaded = true
        }
        // The export proceeds even if the name's manifest is unavailable, because the node may prune the blocks soon.
        var obstacle: HistoryError?
        do { try await lookUpName() } catch HistoryError.unavailable(let text) { obstacle = .unavailable(text) }
        try await exportBlocks(includesRest: includesRest)
        try await exportState(isRequested: includesState)
        if let obstacle { throw obstacle }
        let manifest = try files.manifest(exporter.layout)
        try checkLayoutChange(to: manifest)
        if !manifest.files.isEmpty { try await publish(manifest) }
        return manifest
    }

    /// Publishes each full file once its blocks are final, and repairs lost files, until the task is cancelled.
    package mutating func follow() async {
        let context = context
        let census = HolderCensus(name: name, node: nil, context: context).start()
        defer { census.cancel() }
        var exported: [UInt64] = []
        var lastWarning: String?
        var interval = context.timing.poll
        var nextLookup = ContinuousClock.now
        var nextRestore = ContinuousClock.now
        while !Task.isCancelled {
            var pause = context.timing.poll
            do {
                if try await files.removeDamaged() { exported = [] }
                let size = UInt64(exporter.layout.fileBlocks)
                let firstFile = (try ChainHistory(exporter.chain).firstCompleteBlock() + size - 1) / size
                if case let state = [firstFile, try exporter.end() / size], state != exported || nextLookup <= .now {
                    try await update(includesRest: false)
                    exported = state
                    nextLookup = .now + interval
                    interval = min(interval * 2, context.timing.maxNameInterval)
                }
                try await previous?.keepSeeded(context)
                if let manifest = previous?.manifest {
                    try files.updateMirror(manifest)
                    let missing = manifest.allFiles.filter { !files.has($0) }
                    context.health.update(layout: manifest.layout, missingFiles: missing.count, completeShards: [])
                    if !missing.isEmpty, nextRestore <= .now {
                        let isRestored = try await restore(missing[failedRestores % missing.count], manifest.layout)
                        if isRestored { pause = .zero } else { nextRestore = .now + context.timing.patience }
                    }
                }
            } catch {
                context.warn(error, last: &lastWarning)
                pause = context.timing.patience
            }
            try? await Task.sleep(for: pause)
        }
    }

    /// Merges the name's manifest if this data directory doesn't know it, as after a restore from a backup.
    private mutating func lookUpName() async throws {
        guard let value = try? await context.network.resolve(name.publicKey) else { return }
        if value != newest, value.sequence >= newest?.sequence ?? 0 {
            do {
                try await merge(SignedManifest.infoHash(in: value))
                context.report(.info("the name already lists \(inherited?.summary ?? ""); keeping them"))
            } catch HistoryError.unavailable {
                let fact = "the name points to a manifest that neither this node nor a peer has"
                guard try ChainHistory(exporter.chain).firstCompleteBlock() <= 1 else {
                    throw HistoryError.unavailable(
                        "\(fact), and a new one would lack the blocks that this node has pruned: start a holder, or "
                            + "move history/key away to publish under a new name")
                }
                context.report(.warning("\(fact); replacing it with this node's full history"))
            }
            newest = value
            isPublished = false
        }
        // After a publication, the value may come from this node's own DHT store.
        if !isPublished { isNameConfirmed = true }
    }

    private mutating func exportBlocks(includesRest: Bool) async throws {
        let end = try exporter.end()
        let size = exporter.layout.fileBlocks
        let available = try ChainHistory(exporter.chain).firstCompleteBlock()
        let listed = Dictionary(grouping: try files.manifest(exporter.layout).files, by: \.blocks.lowerBound)
        var omitted: [Range<UInt64>] = []
        for first in stride(from: 0, to: end, by: size) {
            try Task.checkCancellation()
            let file = listed[first]?.first
            var blocks = first..<min(end, first + UInt64(size))
            if file?.blocks.count ?? 0 >= blocks.count || !includesRest && blocks.count < size {
                guard let file, !files.has(file), try file.isCanonical(in: exporter.chain) == true else { continue }
                blocks = file.blocks
            }
            guard max(first, 1) >= available else {
                omitted.append(
                    (file.flatMap { files.has($0) ? $0.blocks.upperBound : nil } ?? first)..<blocks.upperBound)
                continue
            }
            let record = try exporter.export(blocks, context) { [context] share in
                let done = first + UInt64(share * Double(blocks.count))
                context.report(.progress(done: min(done, end), total: end, "exporting \(blocks.blockText)"))
            }
            try await files.add(record)
            if let file, file.blocks == blocks { context.report(.info("restored \(file.name) from the database")) }
        }
        guard let first = omitted.first, let last = omitted.last else { return }
        let text =
            "\(omitted.reduce(0) { $0 + $1.count }) of the \((first.lowerBound..<last.upperBound).blockText) can't be exported: "
            + "this node pruned them (--history), or never downloaded them"
        context.warn(HistoryError.local(text), last: &lastOmission)
    }

    private mutating func exportState(isRequested: Bool) async throws {
        let manifest = try files.manifest(exporter.layout)
        if isRequested, let last = manifest.files.last?.blocks.last, manifest.snapshot?.blocks.last != last {
            try await files.add(exporter.exportState(after: last, context))
        } else if let lost = manifest.snapshot, !files.has(lost),
            // If the state has been pruned, the holders restore the file.
            let record = try? exporter.exportState(after: lost.blocks.lowerBound, context)
        {
            try await files.add(record)
            context.report(.info("restored \(lost.name) from the database"))
        }
    }

    /// A manifest can't list files of another layout, so it must replace all of them.
    private func checkLayoutChange(to manifest: HistoryManifest) throws {
        guard let old = inherited, old.layout != manifest.layout else { return }
        for file in old.allFiles
        where try manifest.replacements(for: file, isSnapshot: file == old.snapshot, chain: exporter.chain) == nil {
            throw HistoryError.local(
                "this history was published with \(old.layout.summary), and other settings would drop \(file.name): "
                    + "remove --history-file-blocks and --history-shards")
        }
    }

    private mutating func publish(_ manifest: HistoryManifest) async throws {
        let isNew = !isPublished || manifest != previous?.manifest
        if newest == nil, !isNameConfirmed {
            context.report(
                .warning(
                    "neither this data directory nor the DHT has an earlier manifest of the name; if history/key comes from "
                        + "a backup, pass a holder's address with --dht.bootstrap, so that the earlier files are merged"
                ))
        }
        if isNew {
            var signed =
                try previous.flatMap { $0.manifest == manifest && $0.value == newest ? $0 : nil }
                ?? SignedManifest(
                    manifest, key: key, after: newest, isConfirmed: isNameConfirmed, in: context.directory)
            try context.directory.markKeyUsed()
            try await signed.share(replacing: previous, context)
            previous = signed
            newest = signed.value
            inherited = nil
            isPublished = true
        }
        try files.updateMirror(manifest)
        try await files.prune(to: manifest)
        if isNew { context.report(.info("published \(manifest.summary)")) }
    }

    /// Downloads a listed file that can't be exported, and returns whether that succeeded.
    private mutating func restore(_ file: HistoryManifest.File, _ layout: HistoryManifest.Layout) async throws -> Bool {
        // The operator may have copied it from a backup.
        try await files.load(file)
        guard !files.has(file) else { return true }
        do {
            let path = try await retriever.retrieve(file, layout, held: [:]) { [context] bytes, text in
                context.report(.progress(done: bytes, total: file.size, text))
            }
            await context.network.remove(file.infoHash)
            try exporter.install(path, as: file.name, file.blocks, context.directory)
        } catch let error as HistoryError {
            failedRestores += 1
            context.report(.warning("\(file.name) stays listed, but isn't restored yet: \(error)"))
            return false
        }
        try await retriever.discard()
        try await files.load(file)
        context.report(.info("restored \(file.name) from the holders"))
        return files.has(file)
    }
}
