import StarlingBlocks
package import StarlingDevP2P
package import StarlingPrimitives
import StarlingSansIO
package import StarlingStorage

/// Finds the blocks that neither gossip nor block sync delivers: peers' side branches, and blocks that the consensus
/// engine needs (docs/specs/tips-1.md). `BlockDownloader` fetches them.
///
///     Tips, or `fetch` -> wanted -> lookup in the store (a job) -> `download` -> imported, or due again
package struct BranchExchange: Capability {
    package typealias Message = TipsMessage
    package typealias Context = CapabilityContext<Self>

    package enum Event: Sendable {
        /// Call `download`.
        case needsDownloader
        /// The result of a `fetch` with `replies`.
        case fetched(Hash32, isStored: Bool)
    }

    /// The origin of a fetch. Each has an equal claim to the capacity and to the downloads.
    private struct Share: Hashable, Sendable {
        /// The validator that has named the block.
        var author: Address?
        /// Without an author, the peer that has named it.
        var peer: NodeID?
        var hasReplies: Bool
    }

    private struct Wanted: Sendable {
        let hash: Hash32
        /// The peer that has announced the block; nil if the engine needs it.
        let source: ConnectionID?
        var due: Instant
        var expiry: Instant = .distantFuture
        /// Nil unless the engine needs the block.
        var share: Share?
        /// The peer to ask first.
        var first: NodeID?
        /// Whether a lookup in the store has begun. No fetch is displaced before that.
        var isLookedUp: Bool = false
        var attempts: Int = 0
        /// The peers that were asked in the current round.
        var asked: Set<NodeID> = []
        /// The number of `fetched` events to emit.
        var replies: Int = 0

        /// Returns the named peer, or else the most responsive one, of those that haven't been asked in this round.
        mutating func nextSource(of downloads: Downloads) -> ConnectionID? {
            let peers = downloads.blocks.branchSources.map { entry in
                let record = downloads.responses(of: entry.peer)
                // A peer must not get the top rank by reconnecting.
                return (peer: entry.peer, cost: (1 - (record?.successRate ?? 1), record?.p95 ?? Duration.seconds(1)))
            }
            if peers.allSatisfy({ asked.contains($0.peer.id) }) { asked = [] }
            let open = peers.filter { !asked.contains($0.peer.id) }
            guard let best = open.first(where: { $0.peer.id == first }) ?? open.min(by: { $0.cost < $1.cost })
            else { return nil }
            asked.insert(best.peer.id)
            return best.peer.connection
        }
    }

    /// The download schedule of one announcing peer.
    private struct Turn: Sendable {
        var next: Instant
        /// The number of attempts since one of its branches was last stored.
        var attempts: Int = 0
    }

    package struct Found: Sendable {
        let block: BlockID
        let isCanonical: Bool
    }

    package static let name: CapabilityName = .init("st.tips", version: 1)

    /// Batches announcements, and gives gossip the same time to deliver an announced block.
    private static let delay: Duration = .milliseconds(500)
    private static let pollInterval: Duration = .milliseconds(100)
    private static let fetchTime: Duration = .seconds(30)
    private static let maxFetches: Int = 256

    private let store: ChainStore
    private let isAnnouncing: Bool
    private let timeoutScale: Int
    /// Oldest first.
    private var tips: [BlockID]
    private var stored: RecentSet<Hash32> = RecentSet(capacity: 1_024)
    private var finalized: UInt64
    /// Oldest first.
    private var wanted: [Wanted] = []
    /// The shares of the fetches in `wanted`, the next to be served first.
    private var shares: [Share] = []
    private var turns: [ConnectionID: Turn] = [:]
    private var isEnginesTurn: Bool = true
    private var nextAnnouncement: Instant?
    /// Nil while a lookup runs.
    private var nextLookup: Instant? = Instant(nanoseconds: 0)

    /// - Parameter isAnnouncing: if false, the capability isn't negotiated, and only `fetch` has an effect.
    package init(_ store: ChainStore, head: ChainHead, finalized: UInt64, isAnnouncing: Bool, timeoutScale: Int) {
        self.timeoutScale = timeoutScale
        self.store = store
        self.finalized = finalized
        self.isAnnouncing = isAnnouncing
        tips = [head.id]
    }

    package var descriptors: [CapabilityDescriptor] { isAnnouncing ? Self.descriptors : [] }

    // MARK: The chain

    /// Records blocks that were imported or committed again, in ascending order.
    package mutating func imported(_ blocks: [ChainHead], finalized: UInt64, _ node: inout Context) {
        self.finalized = finalized
        resolve(blocks.map(\.hash), &node)
        if isAnnouncing, let last = blocks.last {
            let inner = Set(blocks.map(\.header.parentHash) + [last.hash])
            tips = (tips.filter { !inner.contains($0.hash) && $0.number > finalized } + [last.id]).suffix(
                TipsMessage.maxTips)
            nextAnnouncement = nextAnnouncement ?? node.now + Self.delay
        }
        updateDeadline(&node)
    }

    /// - Parameters:
    ///   - peer: the peer to ask first.
    ///   - author: the validator that has named the block.
    package mutating func fetch(
        _ hash: Hash32, from peer: NodeID? = nil, namedBy author: Address? = nil, replies: Bool, _ node: inout Context
    ) {
        let share = Share(author: author, peer: author == nil ? peer : nil, hasReplies: replies)
        if !shares.contains(share) { shares.append(share) }
        var entry =
            wanted.firstIndex { $0.hash == hash && $0.share == share }.map { wanted.remove(at: $0) }
            ?? Wanted(
                hash: hash, source: nil, due: node.now, expiry: node.now + Self.fetchTime * timeoutScale, share: share)
        entry.replies += replies ? 1 : 0
        entry.first = peer
        wanted.append(entry)
        updateDeadline(&node)
    }

    package mutating func cancelFetch(_ hash: Hash32, _ node: inout Context) {
        remove(where: { $0.hash == hash && $0.source == nil }, isStored: false, &node)
        updateDeadline(&node)
    }

    /// Starts one download. The engine gets every other turn, and asks each peer in turn. The announcers share the other turns.
    package mutating func download(with downloads: inout Downloads, _ node: inout Context) {
        let peers = downloads.blocks.branchSources
        guard !peers.isEmpty, let index = nextIndex(peers, head: downloads.blocks.local, now: node.now) else { return }
        let entry = wanted[index]
        guard let source = entry.source ?? wanted[index].nextSource(of: downloads) else { return }
        downloads.blocks.fetchBranch(to: entry.hash, from: source, now: node.now, &downloads.scheduler)
        isEnginesTurn = entry.source != nil
        if let share = entry.share { shares = shares.filter { $0 != share } + [share] }
        if entry.source != nil, let attempts = turns[source]?.attempts {
            turns[source] = Turn(next: node.now + Self.pollInterval * (1 << min(attempts, 5)), attempts: attempts + 1)
        }
        let rounds = entry.source == nil ? min(entry.attempts / peers.count, 4) : min(entry.attempts + 3, 10)
        wanted[index].attempts += 1
        wanted[index].due = node.now + Self.pollInterval * (1 << rounds)
        updateDeadline(&node)
    }

    private func nextIndex(_ peers: [PeerClaim], head: ChainHead, now: Instant) -> Int? {
        let due = wanted.indices.filter { wanted[$0].due <= now }.sorted { wanted[$0].attempts < wanted[$1].attempts }
        // The shares take turns. Within one, the newest of the least tried fetches is first.
        let fetch = shares.lazy.compactMap { share in
            due.filter { wanted[$0].share == share }.min { (wanted[$0].attempts, $1) < (wanted[$1].attempts, $0) }
        }.first
        let announced = peers.compactMap { peer -> (turn: Instant, index: Int)? in
            guard let turn = turns[peer.peer.connection]?.next, turn <= now else { return nil }
            // A better head is left to gossip or block sync.
            let better = peer.claimedLead(over: head, slack: 0) ?? .zero > .zero ? peer.head.hash : nil
            return due.first { wanted[$0].source == peer.peer.connection && wanted[$0].hash != better }.map {
                (turn, $0)
            }
        }.min { $0.turn < $1.turn }?.index
        return isEnginesTurn ? fetch ?? announced : announced ?? fetch
    }

    // MARK: Peers

    package mutating func peerJoined(_ peer: Peer, _ node: inout Context) {
        turns[peer.connection] = Turn(next: node.now)
        node.send(TipsMessage(tips), to: peer)
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout Context) {
        turns[peer.connection] = nil
        wanted.removeAll { $0.source == peer.connection }
    }

    /// Replaces the peer's previous tips, which bounds the number of entries per peer.
    package mutating func received(_ message: TipsMessage, from peer: Peer, _ node: inout Context) {
        let previous = wanted.filter { $0.source == peer.connection }
        // A branch that keeps growing must not postpone its download.
        let due = min(
            previous.filter { $0.attempts == 0 }.map(\.due).min() ?? .distantFuture, node.now + peer.timeout(Self.delay)
        )
        wanted.removeAll { $0.source == peer.connection }
        for tip in message.tips where tip.number > finalized && !stored.contains(tip.hash) {
            wanted.append(
                previous.first { $0.hash == tip.hash }
                    ?? Wanted(hash: tip.hash, source: peer.connection, due: max(due, node.now)))
        }
        updateDeadline(&node)
    }

    // MARK: Time

    package mutating func deadlineReached(_ node: inout Context) {
        if nextAnnouncement ?? .distantFuture <= node.now {
            nextAnnouncement = nil
            node.broadcast(TipsMessage(tips), to: node.peers)
        }
        if lookupTime ?? .distantFuture <= node.now {
            nextLookup = nil
            let due = wanted.indices.filter { [now = node.now] in wanted[$0].due <= now }
            for index in due { wanted[index].isLookedUp = true }
            let hashes = due.map { wanted[$0].hash }
            node.run("look up wanted blocks") { [store] in
                hashes.compactMap { try? store.head($0) }.map {
                    Found(block: $0.id, isCanonical: (try? store.canonicalHash($0.number)) == $0.hash)
                }
            }
        }
        updateDeadline(&node)
    }

    package mutating func jobCompleted(_ found: [Found], _ node: inout Context) {
        nextLookup = node.now + Self.pollInterval
        // Side branches from before a restart are relayed too, but displace no tip.
        for side in found where isAnnouncing && !side.isCanonical && side.block.number > finalized {
            guard tips.count < TipsMessage.maxTips, !tips.contains(side.block) else { continue }
            tips.insert(side.block, at: 0)
            nextAnnouncement = nextAnnouncement ?? node.now + Self.delay
        }
        resolve(found.map(\.block.hash), &node)
        remove(where: { [now = node.now] in $0.expiry <= now }, isStored: false, &node)
        displaceFetches(&node)
        shares = shares.filter(Set(wanted.compactMap(\.share)).contains)
        if !wanted.isEmpty { node.emit(.needsDownloader) }
        updateDeadline(&node)
    }

    /// The number of fetches in each share that are known to be missing from the store.
    private var shareSizes: [Share: Int] {
        Dictionary(wanted.lazy.filter(\.isLookedUp).compactMap(\.share).map { ($0, 1) }, uniquingKeysWith: +)
    }

    /// Ends the oldest fetches of the largest shares, until the others are within the capacity.
    private mutating func displaceFetches(_ node: inout Context) {
        var sizes = shareSizes
        for _ in 0..<max(0, sizes.values.reduce(0, +) - Self.maxFetches) {
            let largest = sizes.values.max()
            guard let index = wanted.firstIndex(where: { $0.isLookedUp && $0.share.flatMap { sizes[$0] } == largest }),
                let share = wanted[index].share
            else { return }
            sizes[share, default: 1] -= 1
            let entry = wanted.remove(at: index)
            for _ in 0..<entry.replies { node.emit(.fetched(entry.hash, isStored: false)) }
        }
    }

    private mutating func resolve(_ hashes: [Hash32], _ node: inout Context) {
        for hash in hashes where isAnnouncing { stored.insert(hash, now: node.now) }
        remove(where: { hashes.contains($0.hash) }, isStored: true, &node)
    }

    private mutating func remove(where matches: (Wanted) -> Bool, isStored: Bool, _ node: inout Context) {
        for entry in wanted where matches(entry) {
            if isStored, entry.attempts > 0, let source = entry.source { turns[source]?.attempts = 0 }
            for _ in 0..<entry.replies { node.emit(.fetched(entry.hash, isStored: isStored)) }
        }
        wanted.removeAll(where: matches)
    }

    private var lookupTime: Instant? { nextLookup.flatMap { next in wanted.lazy.map { max($0.due, next) }.min() } }

    private func updateDeadline(_ node: inout Context) { node.deadline = .earliest(nextAnnouncement, lookupTime) }
}
