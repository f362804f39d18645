import StarlingArchives
import StarlingBencode
import StarlingPrimitives
import StarlingTorrent

/// Obtains one file at a time, as a whole or from shards, as `SourcePlan` decides.
///
/// Files that came as a whole are shared for a while, which relieves the publisher.
struct FileRetriever {
    private enum Step: Sendable {
        case tick
        case locatedWhole([Endpoint])
        case located(shard: Int, [Endpoint])
        case downloaded(SourcePlan.Source, path: String)
    }

    private static let maxKnownPeers: Int = 8
    /// The limits for shared files. The newest one may exceed them.
    private static let maxSharedBytes: UInt64 = 1 << 30
    private static let maxSharedFiles: Int = 1_024

    private let context: HistoryContext
    /// The shards that restored the previous file; empty if it came as a whole.
    private var recent: [Int] = []
    /// The last known holders of each shard index. They save a DHT lookup for each file, which takes seconds if nodes have left.
    private var holders: [Int: [Endpoint]] = [:]
    /// The providers of an earlier whole file, for the same purpose.
    private var providers: [Endpoint] = []
    /// Whether to dial the providers of an earlier file. Holders turn this off, because a fresh lookup finds the other
    /// holders that have the file, whereas the earlier providers are mostly the publisher.
    var reusesProviders: Bool = true
    /// The downloaded files that are still being shared, oldest first.
    private var shared: [(file: HistoryManifest.File, until: ContinuousClock.Instant)] = []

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
        // A shared copy is verified again, like a partial download.
        await context.network.remove(file.infoHash)
        shared.removeAll { $0.file.infoHash == file.infoHash }
        // The partial downloads of other files are deleted, which bounds the disk use.
        let kept = [file.infoHash] + file.shards + shared.map(\.file.infoHash)
        try context.directory.keep(only: kept.map(\.hex), in: .downloads)
        var paths: [SourcePlan.Source: String] = Dictionary(uniqueKeysWithValues: held.map { (.shard($0), $1) })
        var plan: SourcePlan = SourcePlan(layout, held: Array(held.keys), recent: recent, timing: context.timing)
        do {
            if !plan.hasEnoughShards { try await download(file, layout, &plan, &paths, progress) }
        } catch {
            await context.network.remove(file.infoHash)
            throw error
        }
        recent = paths[.whole] == nil ? plan.complete : []
        if let whole = paths[.whole] {
            shared.append((file, .now + context.timing.sharing))
            return whole
        }
        await context.network.remove(file.infoHash)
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

    /// Deletes the shared files that are over a limit, or have expired and have no peers.
    mutating func expire() async throws {
        var bytes = shared.reduce(0) { $0 + $1.file.size }
        for (file, until) in shared {
            let isOverLimit = shared.count > (bytes > Self.maxSharedBytes ? 1 : Self.maxSharedFiles)
            guard isOverLimit || until <= .now && context.network.peerCount(of: file.infoHash) ?? 0 == 0 else {
                continue
            }
            await context.network.remove(file.infoHash)
            shared.removeAll { $0.file.infoHash == file.infoHash }
            bytes -= file.size
            try context.directory.remove(file.infoHash.hex, in: .downloads)
        }
    }

    /// Deletes all downloads that aren't shared any longer.
    mutating func tidy() async throws {
        try await expire()
        try context.directory.keep(only: shared.map(\.file.infoHash.hex), in: .downloads)
        try context.directory.keep(only: [], in: .scratch)
    }

    /// Deletes all downloads.
    mutating func discard() async throws {
        for (file, _) in shared { await context.network.remove(file.infoHash) }
        shared = []
        try await tidy()
    }

    /// Describes a download, and throws if it has stalled for too long.
    private func activity(
        _ file: HistoryManifest.File, _ layout: HistoryManifest.Layout, _ plan: SourcePlan, now: Duration
    ) throws(HistoryError) -> String {
        let lack =
            "no peer delivers \(file.name), and \(plan.complete.count) of its \(layout.dataShards) required shards are here"
        guard plan.idleTime(now: now) < context.timing.patience else {
            throw .unavailable("\(lack); start its publisher or more holders")
        }
        return plan.idleTime(now: now) < context.timing.stall ? "downloading \(file.name)" : "waiting: \(lack)"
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
            let path: String = try await context.download(
                hash, to: .downloads, maxBytes: size, peers: peers, keepsSharing: source == .whole
            ) { bytes in
                received.set(bytes, for: source)
            }
            return .downloaded(source, path: path)
        }
        try await withThrowingTaskGroup(of: Step.self) { group in
            defer { group.cancelAll() }
            group.addTask { [providers] in try await fetch(.whole, file.infoHash, file.size, providers) }
            if reusesProviders { group.addTask { .locatedWhole(await context.network.providers(of: file.infoHash)) } }
            group.addTask { .tick }
            while paths[.whole] == nil, !plan.hasEnoughShards, let step = try await group.next() {
                let now: Duration = start.duration(to: .now)
                for (source, bytes) in received.all { plan.progressed(source, to: bytes, now: now) }
                switch step {
                case .locatedWhole(let peers): providers = Array(peers.shuffled().prefix(Self.maxKnownPeers))
                case .located(let index, let peers):
                    holders[index] = Array(peers.shuffled().prefix(Self.maxKnownPeers))
                    plan.located(shard: index, hasProviders: !peers.isEmpty, now: now)
                case .downloaded(let source, let path):
                    paths[source] = path
                    if case .shard(let index) = source { plan.completed(shard: index) }
                case .tick:
                    progress(plan.bytes, try activity(file, layout, plan, now: now))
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
