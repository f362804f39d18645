import Primitives
import StarlingArchives
import StarlingBencode
import StarlingTorrent

/// Obtains one file at a time, as a whole or from shards, as `SourcePlan` decides.
struct FileRetriever {
    private enum Step: Sendable {
        case tick
        case located(shard: Int, [Endpoint])
        case downloaded(SourcePlan.Source, path: String)
    }

    private static let maxPeersPerShard: Int = 8

    private let context: HistoryContext
    /// The shards that restored the previous file; empty if it came as a whole.
    private var recent: [Int] = []
    /// The last known holders of each shard index. They save a DHT lookup for each file, which takes seconds if nodes have left.
    private var holders: [Int: [Endpoint]] = [:]

    init(_ context: HistoryContext) { self.context = context }

    var usedShards: Bool { !recent.isEmpty }

    /// Returns the path of a file that has the manifest's info hash. It is valid until the next call.
    ///
    /// - Parameters:
    ///   - held: the paths of this node's own shards of the file.
    ///   - progress: gets the bytes so far, and the activity.
    mutating func retrieve(
        _ file: HistoryManifest.File, _ layout: HistoryManifest.Layout, held: [Int: String],
        progress: (UInt64, String) -> Void
    ) async throws -> String {
        // Only this file's partial downloads stay, which bounds the disk use.
        try context.directory.keep(only: ([file.infoHash] + file.shards).map(\.hex), in: .downloads)
        var paths: [SourcePlan.Source: String] = Dictionary(uniqueKeysWithValues: held.map { (.shard($0), $1) })
        var plan: SourcePlan = SourcePlan(layout, held: Array(held.keys), recent: recent, timing: context.timing)
        if !plan.hasEnoughShards { try await download(file, layout, &plan, &paths, progress) }
        recent = paths[.whole] == nil ? plan.complete : []
        if let whole = paths[.whole] { return whole }
        progress(file.size, "restoring \(file.name) from shards")
        let scratch: String = try context.directory.scratch()
        let shards: [String] = plan.complete.compactMap { paths[.shard($0)] }
        try ErasureCode.restore(from: shards, to: "\(scratch)/\(file.name)") { _ in !Task.isCancelled }
        guard try Metainfo.ofFile(file.name, in: scratch).infoHash == file.infoHash else {
            throw HistoryError.invalid(
                "the shards of \(file.name) restore a different file: report this to the name's publisher")
        }
        return "\(scratch)/\(file.name)"
    }

    /// Deletes the last file and its shards.
    func discard() throws {
        for area in [HistoryDirectory.Area.downloads, .scratch] { try context.directory.keep(only: [], in: area) }
    }

    private mutating func download(
        _ file: HistoryManifest.File, _ layout: HistoryManifest.Layout, _ plan: inout SourcePlan,
        _ paths: inout [SourcePlan.Source: String], _ progress: (UInt64, String) -> Void
    ) async throws {
        let (context, start): (HistoryContext, ContinuousClock.Instant) = (context, .now)
        let shardSize: UInt64 = UInt64(try layout.code.shardSize(forFileSize: Int(file.size)))
        let received: ByteCounts = ByteCounts()
        @Sendable func fetch(_ source: SourcePlan.Source, _ hash: Hash20, _ size: UInt64, _ peers: [Endpoint] = [])
            async throws -> Step
        {
            let path: String = try await context.download(hash, to: .downloads, maxBytes: size, peers: peers) { bytes in
                received.set(bytes, for: source)
            }
            return .downloaded(source, path: path)
        }
        try await withThrowingTaskGroup(of: Step.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await fetch(.whole, file.infoHash, file.size) }
            group.addTask { .tick }
            while paths[.whole] == nil, !plan.hasEnoughShards, let step = try await group.next() {
                let now: Duration = start.duration(to: .now)
                for (source, bytes) in received.all { plan.progressed(source, to: bytes, now: now) }
                switch step {
                case .located(let index, let peers):
                    holders[index] = Array(peers.shuffled().prefix(Self.maxPeersPerShard))
                    plan.located(shard: index, hasProviders: !peers.isEmpty, now: now)
                case .downloaded(let source, let path):
                    paths[source] = path
                    if case .shard(let index) = source { plan.completed(shard: index) }
                case .tick:
                    let lack: String =
                        "no peer delivers \(file.name), and \(plan.complete.count) of its \(layout.dataShards) required shards are here"
                    guard plan.idleTime(now: now) < context.timing.patience else {
                        throw HistoryError.unavailable("\(lack); start its publisher or more holders")
                    }
                    progress(
                        plan.bytes,
                        plan.idleTime(now: now) < context.timing.stall ? "downloading \(file.name)" : "waiting: \(lack)"
                    )
                    group.addTask {
                        try await Task.sleep(for: context.timing.tick)
                        return .tick
                    }
                }
                for action in paths[.whole] == nil ? plan.takeActions(now: now) : [] {
                    group.addTask { [holders] in
                        switch action {
                        case .download(let index):
                            try await fetch(.shard(index), file.shards[index], shardSize, holders[index] ?? [])
                        case .locate(let index):
                            .located(shard: index, await context.network.providers(of: file.shards[index]))
                        }
                    }
                }
            }
        }
    }
}
