import StarlingBlocks
import StarlingEngines
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Synchronization

/// The peers' blocks that exceeded the time limit for an import, and their authors.
///
/// A timeout pauses the author, so that a faulty signer can take only a fraction of the node's time. The downloader keeps
/// retrying the block while a peer claims a better chain. Each retry gets four times as long, so a slow node reaches any valid
/// block that fits into the memory limit. A retry yields to all other work, so a block that never ends delays nothing.
struct SlowBlocks: Sendable {
    /// Tells the running job that other work waits.
    private final class Signal: Sendable {
        let isRaised: Atomic<Bool> = .init(false)
    }

    /// The factor from the time limit for building a block to that for importing one, and from there to each longer one.
    private static let growth: Int = 4
    private static let maxTime: Duration = .seconds(86_400)
    /// The maximum number of blocks, and of authors. Further timeouts replace the entries that matter least.
    private static let maxCount: Int = 256

    private var retries: [Hash32: Duration] = [:]
    private var pausedUntil: [Address: Instant] = [:]
    private let signal: Signal = .init()

    var isEmpty: Bool { retries.isEmpty }

    var isOtherWorkWaiting: Bool {
        get { signal.isRaised.load(ordering: .relaxed) }
        nonmutating set { signal.isRaised.store(newValue, ordering: .relaxed) }
    }

    func contains(_ hash: Hash32) -> Bool { retries[hash] != nil }

    /// - Parameter buildTime: the time limit for building a block.
    func limit(buildTime: Duration, now: Instant) -> ImportTimeLimit {
        var limit = ImportTimeLimit(time: buildTime * Self.growth)
        limit.retries = retries
        limit.paused = Set(pausedUntil.filter { now < $0.value }.keys)
        limit.isOtherWorkWaiting = { [signal] in signal.isRaised.load(ordering: .relaxed) }
        return limit
    }

    mutating func record(_ outcome: ImportOutcome, _ node: inout ChainContext) {
        if !isEmpty { for block in outcome.imported { retries[block.hash] = nil } }
        guard let timeout = outcome.timeout, timeout.time > .zero else { return }
        if !contains(timeout.block.hash) {
            // The other signers need time to overtake the block.
            Self.set(&pausedUntil, timeout.author, to: node.now + timeout.time * Self.growth)
        } else if isOtherWorkWaiting {
            // The retry has yielded, which says nothing about its limit.
            return
        }
        Self.set(&retries, timeout.block.hash, to: min(timeout.time * Self.growth, Self.maxTime))
        node.emit(.blockTimedOut(timeout))
    }

    private static func set<Key: Comparable, Value: Comparable>(
        _ entries: inout [Key: Value], _ key: Key, to value: Value
    ) {
        if entries.count >= maxCount, let least = entries.min(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
            entries[least.key] = nil
        }
        entries[key] = value
    }
}
