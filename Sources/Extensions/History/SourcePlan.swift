/// Decides which sources of one file to use: the whole file while it arrives, and otherwise as few shards as restore it.
///
/// A provider record proves nothing, because its peer may have left. So a download that makes no progress keeps running, but no
/// longer counts, and another shard starts beside it. Times are measured from the start of the attempt.
struct SourcePlan {
    enum Source: Hashable {
        case whole
        case shard(Int)
    }

    enum Action: Hashable {
        case locate(shard: Int)
        case download(shard: Int)
    }

    private enum Shard: Hashable {
        /// A lookup is due at this time.
        case unknown(until: Duration)
        case locating
        case located
        case downloading
        case complete
    }

    private static let maxLookups: Int = 32

    private let needed: Int
    private let timing: HistoryTiming
    private var shards: [Shard]
    private var received: [Source: UInt64] = [:]
    /// When each download began, or last made progress.
    private var activeAt: [Source: Duration] = [:]
    private var progressAt: Duration = .zero

    /// - Parameters:
    ///   - held: the shards on this node's disk.
    ///   - recent: the shards that restored the previous file. Their holders have the same shards of this one.
    init(_ layout: HistoryManifest.Layout, held: [Int], recent: [Int], timing: HistoryTiming) {
        (needed, self.timing) = (layout.dataShards, timing)
        shards = (0..<layout.totalShards).map {
            held.contains($0) ? .complete : recent.contains($0) ? .located : .unknown(until: .zero)
        }
        if recent.isEmpty { activeAt[.whole] = .zero }
    }

    var complete: [Int] { shards.indices.filter { shards[$0] == .complete } }

    var hasEnoughShards: Bool { complete.count >= needed }

    /// The bytes that have arrived from the better of the two kinds of source.
    var bytes: UInt64 {
        let parts: [UInt64] = shards.indices.compactMap { received[.shard($0)] }.sorted(by: >)
        return max(received[.whole] ?? 0, parts.prefix(needed).reduce(0, +))
    }

    func idleTime(now: Duration) -> Duration { now - progressAt }

    mutating func progressed(_ source: Source, to bytes: UInt64, now: Duration) {
        guard bytes > received[source] ?? 0 else { return }
        (received[source], activeAt[source], progressAt) = (bytes, now, now)
    }

    mutating func located(shard index: Int, hasProviders: Bool, now: Duration) {
        shards[index] = hasProviders ? .located : .unknown(until: now + timing.stall * 3)
    }

    mutating func completed(shard index: Int) { shards[index] = .complete }

    mutating func takeActions(now: Duration) -> [Action] {
        func isActive(_ source: Source) -> Bool { activeAt[source].map { now - $0 < timing.stall } ?? false }
        guard !isActive(.whole) else { return [] }
        let expected: Int = shards.indices.count {
            shards[$0] == .complete || shards[$0] == .downloading && isActive(.shard($0))
        }
        let lacking: Int = max(0, needed - expected)
        let starting: [Int] = Array(shards.indices.filter { shards[$0] == .located }.prefix(lacking))
        for index in starting { (shards[index], activeAt[.shard(index)]) = (.downloading, now) }
        let capacity: Int = starting.count < lacking ? Self.maxLookups - shards.count { $0 == .locating } : 0
        // Shards that were never looked up come first.
        let due: [(Duration, Int)] = shards.indices.compactMap {
            if case .unknown(let time) = shards[$0], time <= now { (time, $0) } else { nil }
        }
        let lookups: [Int] = due.sorted(by: <).prefix(capacity).map(\.1)
        for index in lookups { shards[index] = .locating }
        return starting.map(Action.download) + lookups.map(Action.locate)
    }
}
