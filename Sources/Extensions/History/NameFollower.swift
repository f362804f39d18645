import StarlingDHT
import StarlingPrimitives

/// Resolves a name to its newest manifest, seeds that manifest, and republishes the name's signed value.
struct NameFollower {
    let name: HistoryName
    private let genesis: Hash32
    private let context: HistoryContext
    private(set) var current: SignedManifest?
    private var interval: Duration
    private var nextLookup: ContinuousClock.Instant = .now

    init(_ name: HistoryName, genesis: Hash32, _ context: HistoryContext) {
        (self.name, self.genesis, self.context, interval) = (name, genesis, context, context.timing.poll)
    }

    var manifest: HistoryManifest? { current?.manifest }

    /// Shares the manifest of an earlier run, or repairs the files of the current one.
    mutating func restore() async throws {
        let context = context
        try await current?.keepSeeded(context)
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
        try await adopt(SignedManifest(value, ManifestFile.obtain(SignedManifest.infoHash(in: value), context)))
        interval = context.timing.poll
    }

    private mutating func adopt(_ new: SignedManifest) async throws {
        var signed = new
        try signed.manifest.checkGenesis(genesis)
        try await signed.share(replacing: current, context)
        current = signed
        context.report(.info("the manifest lists \(signed.manifest.summary)"))
    }
}
