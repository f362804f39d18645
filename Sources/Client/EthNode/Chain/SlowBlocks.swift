import Chain
import Consensus
import Primitives
import SansIO
import Storage

/// The peers' blocks that exceeded the time limit for an import, and their authors.
///
/// A timeout pauses the author, so that a faulty signer can take only a fraction of the node's time. The downloader keeps
/// retrying the block while a peer claims a better chain. If verified headers back that claim, each attempt gets four times
/// as long, so a slow node reaches any valid block.
struct SlowBlocks: Sendable {
    /// The factor from the time limit for building a block to that for importing one, and from there to each longer one.
    private static let growth: Int = 4
    private static let maxTime: Duration = .seconds(86_400)
    /// The maximum number of blocks, and of authors. Further timeouts replace the entries that matter least.
    private static let maxCount: Int = 256

    private var extended: [Hash32: Duration] = [:]
    private var pausedUntil: [Address: Instant] = [:]

    /// - Parameter buildTime: the time limit for building a block.
    func limit(buildTime: Duration, now: Instant) -> ImportTimeLimit {
        var limit = ImportTimeLimit(time: buildTime * Self.growth)
        limit.extended = extended
        limit.paused = Set(pausedUntil.filter { now < $0.value }.keys)
        return limit
    }

    mutating func record(_ outcome: ImportOutcome, _ node: inout ChainContext) {
        if !extended.isEmpty { for block in outcome.imported { extended[block.hash] = nil } }
        guard let timeout = outcome.timeout, timeout.time > .zero else { return }
        let isFirst = extended[timeout.block.hash] == nil
        // The other signers need time to overtake the block, and a longer attempt has kept them from it for longer.
        let pause = isFirst ? timeout.time * Self.growth : timeout.time
        Self.set(&pausedUntil, timeout.author, to: node.now + pause)
        if timeout.isBacked {
            Self.set(&extended, timeout.block.hash, to: min(timeout.time * Self.growth, Self.maxTime))
        }
        node.emit(.blockTimedOut(timeout, retryAfter: pause))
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
