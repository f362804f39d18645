import Primitives
import StarlingBencode
import StarlingDHT
import StarlingTorrent

/// Follows a name to its newest manifest, and keeps both available to others.
struct NameFollower {
    private let name: HistoryName
    private let genesis: Hash32
    private let context: HistoryContext
    private var current: SignedManifest?
    private var interval: Duration
    private var nextLookup: ContinuousClock.Instant = .now

    init(_ name: HistoryName, genesis: Hash32, _ context: HistoryContext) {
        (self.name, self.genesis, self.context, interval) = (name, genesis, context, context.timing.poll)
    }

    var manifest: HistoryManifest? { current?.manifest }

    /// Shares the manifest of an earlier run.
    mutating func restore() async throws {
        guard current == nil, let stored = SignedManifest.stored(name, in: context.directory) else { return }
        try await adopt(stored)
    }

    /// Looks up the name if that is due. An older value than the current one is ignored, because anyone can replay it.
    mutating func refresh() async throws {
        guard nextLookup <= .now else { return }
        defer {
            nextLookup = .now + interval
            interval = min(interval * 2, current == nil ? context.timing.stall : context.timing.maxNameInterval)
        }
        let found: SignedValue?
        do { found = try await context.network.resolve(name.publicKey) } catch {
            try Task.checkCancellation()
            throw HistoryError.unavailable("waiting for the DHT: \(error)")
        }
        guard let value = found, value.sequence > current?.value.sequence ?? -1 else {
            guard current == nil else { return }
            throw HistoryError.unavailable(
                "waiting for the name: no DHT node has it; check the name, and that its publisher or a holder is running"
            )
        }
        try await download(SignedManifest.infoHash(in: value))
        try await adopt(SignedManifest(value, in: context.directory))
        interval = context.timing.poll
    }

    private func download(_ hash: Hash20) async throws {
        guard hash != current?.metainfo.infoHash else { return }
        try SignedManifest.prune(context.directory, except: hash)
        let context: HistoryContext = context
        let received: ByteCounts = ByteCounts()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                _ = try await context.download(hash, to: .manifests, maxBytes: UInt64(HistoryManifest.maxBytes)) {
                    bytes in
                    received.set(bytes, for: .whole)
                }
            }
            group.addTask {
                var last: (bytes: UInt64, time: ContinuousClock.Instant) = (0, .now)
                while last.time + context.timing.patience > .now {
                    if let bytes = received.all[.whole], bytes > last.bytes { last = (bytes, .now) }
                    context.report(.progress(done: 0, total: 1, "waiting for a peer with the manifest \(hash)"))
                    try await Task.sleep(for: context.timing.poll)
                }
                throw HistoryError.unavailable("no peer has the manifest \(hash); start its publisher or a holder")
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private mutating func adopt(_ signed: SignedManifest) async throws {
        let manifest: HistoryManifest = signed.manifest
        guard manifest.genesis == genesis else {
            throw HistoryError.invalid(
                "the name belongs to the chain with genesis block \(manifest.genesis), and this one has \(genesis): choose "
                    + "the chain with --network or --genesis, and its data directory with --datadir")
        }
        try await signed.share(replacing: current, context)
        current = signed
        context.report(.info("the manifest lists \(manifest.summary)"))
    }
}
