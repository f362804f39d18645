import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The queue of pushed blocks that wait for a `BlockCheck`, with limits for each peer.
struct BlockIntake: Sendable {
    /// The maximum distances of a pushed block from the head.
    ///
    /// go-ethereum's block fetcher allowed 7 blocks below the head (`maxUncleDist`). A deeper reorganization still
    /// works: the other branch's tip is near the head, and the downloader fetches its ancestors. go-ethereum allowed 32
    /// blocks above the head, but signers that seal every second can get further ahead while a large block is imported.
    static let maxBelowHead: UInt64 = 7
    static let maxAboveHead: UInt64 = 64

    /// The burst and the rate of blocks that a peer may push, as in `blocks/1`. More counts as spam.
    private static let pushBurst = 64.0
    private static let pushesPerSecond = 8.0
    /// The burst and the rate of a peer's side blocks, which don't become the head but stay in the store forever. A
    /// network of many signers has one or two per height. The downloader fetches any excess that belongs to a better
    /// chain.
    private static let sideBlockBurst = 64.0
    private static let sideBlocksPerSecond = 1.0

    /// The maximum number of concurrent checks, enough for the worker threads of a machine.
    private static let maxChecks = 4
    /// A peer's share of 20 MiB holds two messages of the maximum size.
    private static let limits = TurnQueue<ConnectionID, PushedBlock>.Limits(
        maxCount: 128, maxBytes: 64 << 20, shareCount: 32, shareBytes: 20 << 20)

    private struct Rates: Sendable {
        var pushes: TokenBucket
        var sideBlocks: TokenBucket
    }

    private var waiting = TurnQueue<ConnectionID, PushedBlock>(limits: Self.limits)
    private var checking: [Hash32] = []
    private var rates: [ConnectionID: Rates] = [:]
    private var siblings = Siblings()
    var orphans = OrphanBlocks()
    /// The hashes of blocks that turned out to be invalid.
    private var rejected = RecentSet<Hash32>(capacity: 1_024)

    /// Whether a block with this number is near enough to the head to be checked.
    static func isNear(_ number: UInt64, head: UInt64) -> Bool {
        number >= head ? number - head <= maxAboveHead : head - number <= maxBelowHead
    }

    /// Whether a peer may push one more block now. Counts the block.
    mutating func mayPush(_ peer: Peer, now: Instant) -> Bool {
        rates[peer.connection]?.pushes.take(now: now) ?? false
    }

    /// Whether a checked block may be relayed and stored. This limits the blocks of one signer at one height, and the
    /// blocks of a peer that don't become the head.
    mutating func admits(_ checked: CheckedBlock, now: Instant) -> Bool {
        guard siblings.admit(checked.block.hash, checked.block.number, by: checked.author) else { return false }
        return checked.isBetter || rates[checked.source.peer.connection]?.sideBlocks.take(now: now) ?? false
    }

    mutating func recordRejected(_ hash: Hash32, now: Instant) { rejected.insert(hash, now: now) }

    func isRejected(_ hash: Hash32) -> Bool { rejected.contains(hash) }

    /// - Returns: the blocks that were dropped, because the queue or the peer's share is full.
    mutating func enqueue(_ block: PushedBlock) -> [PushedBlock] {
        waiting.append(block, bytes: block.byteCount, of: block.source.peer.connection)
    }

    /// Starts and returns the next block to check; nil if there is none, or if `maxChecks` are running. Copies of a
    /// block are checked one at a time, because each result affects the check of the next copy.
    mutating func begin() -> PushedBlock? {
        guard checking.count < Self.maxChecks else { return nil }
        let running = checking
        guard let block = waiting.popFirst(where: { !running.contains($0.hash) }) else { return nil }
        checking.append(block.hash)
        return block
    }

    mutating func finish(_ hash: Hash32) { checking.removeAll { $0 == hash } }

    mutating func join(_ connection: ConnectionID, now: Instant) {
        rates[connection] = Rates(
            pushes: TokenBucket(burst: Self.pushBurst, perSecond: Self.pushesPerSecond, now: now),
            sideBlocks: TokenBucket(burst: Self.sideBlockBurst, perSecond: Self.sideBlocksPerSecond, now: now))
    }

    /// Removes a peer. The blocks that it has pushed are still checked, but accepted only if they are better than the
    /// head.
    mutating func leave(_ connection: ConnectionID) {
        rates[connection] = nil
        orphans.removeAll(of: connection)
    }
}

/// Limits the blocks of a signer at one height.
///
/// An honest signer produces one, or a second after a reorganization. Without a limit, anybody with a leaked key could
/// fill the store. A refused block is still downloaded if a child of it arrives.
private struct Siblings: Sendable {
    private struct Key: Hashable {
        let number: UInt64
        let author: Address
    }

    private static let maxCount = 4
    private static let maxKeys = 4_096

    private var hashes: [Key: [Hash32]] = [:]
    /// The keys in insertion order, for eviction.
    private var order = Deque<Key>()

    mutating func admit(_ hash: Hash32, _ number: UInt64, by author: Address) -> Bool {
        let key = Key(number: number, author: author)
        let known = hashes[key] ?? []
        if known.contains(hash) { return true }
        guard known.count < Self.maxCount else { return false }
        hashes[key] = known + [hash]
        if known.isEmpty { order.append(key) }
        if order.count > Self.maxKeys { hashes[order.removeFirst()] = nil }
        return true
    }
}
