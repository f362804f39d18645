import StarlingPrimitives
import StarlingSansIO

/// Chooses the peers that get a transaction in full (a *push*), while the others get only its hash. These are the
/// roughly sqrt(n) peers with the lowest keyed hash of (this node, the peer, a topic).
///
/// The choice is stable for a topic, so that all transactions of one sender take the same path and arrive in order.
/// Nobody else can compute it (go-ethereum eth/handler.go, BroadcastTransactions).
struct PushChoice: Sendable {
    private let hash: SipHash
    private let localID: [UInt8]

    init(hash: SipHash, localID: NodeID) {
        self.hash = hash
        self.localID = localID.bytes
    }

    /// The indices of the chosen ids.
    ///
    /// - Parameter extra: the number of further peers that may be chosen, as far as `coveringCount` needs them.
    /// - Complexity: O(n log n).
    func indices(_ ids: some Collection<NodeID>, topic: [UInt8], extra: Int = 0) -> [Int] {
        var count = Self.count(of: ids.count)
        if extra > 0 { count = min(count + extra, Self.coveringCount(of: ids.count)) }
        guard count < ids.count else { return Array(0..<count) }
        var ranked: [(rank: UInt64, index: Int)] = []
        ranked.reserveCapacity(ids.count)
        // One key per topic leaves a single block-aligned hash per peer.
        let ranking: SipHash = SipHash(key: (hash.hash([0], localID, topic), hash.hash([1], localID, topic)))
        for (index, id) in ids.enumerated() { ranked.append((id.withUnsafeBytes(ranking.hash(digest:)), index)) }
        ranked.sort { ($0.rank, $0.index) < ($1.rank, $1.index) }
        return ranked.prefix(count).map(\.index)
    }

    /// The indices of the chosen peers among those that lack a transaction: mostly the nearest, because the shortest paths consist
    /// of short links. For a third of the topics one is random, so that near peers can't keep transactions from the others.
    ///
    /// The pushes are a tenth fewer than those of `indices`, which pays for the early requests of a hurrying node. A small
    /// transaction costs little more than its announcement, so it gets more. One that no peer has yet goes to all.
    ///
    /// - Parameter count: the number of all peers.
    func nearest(
        _ lacking: [(id: NodeID, roundTrip: Duration)], of count: Int, topic: [UInt8], bytes: Int
    ) -> [Int] {
        guard lacking.count < count else { return Array(lacking.indices) }
        var random = NodeRandom(seed: hash.hash([3], localID, topic))
        let extraShare = Self.cheapBytes / Double(count * count * max(1, bytes))
        let share = 0.9 * Double(Self.count(of: count)) / Double(count) + extraShare
        let pushes = min(lacking.count, Int(share * Double(lacking.count) + .random(in: 0..<1, using: &random)))
        var order = lacking.indices.shuffled(using: &random).sorted { lacking[$0].roundTrip < lacking[$1].roundTrip }
        if pushes > 0, pushes < order.count, Int.random(in: 0..<3, using: &random) == 0 {
            order.swapAt(pushes - 1, Int.random(in: pushes..<order.count, using: &random))
        }
        return Array(order.prefix(pushes))
    }

    /// Divided by the square of the number of peers, the bytes that `nearest` spends on further pushes for each peer that lacks a
    /// transaction. With few peers, an announcement more often leads to a request, which costs more than the push would have.
    private static let cheapBytes: Double = 450

    /// Returns a keyed hash of a peer's ID, independent of any topic.
    func rank(of id: NodeID) -> UInt64 { hash.hash([2], localID, id.bytes) }

    /// With this many pushes per node, flooding misses fewer than one in 1,000 nodes, which then fetch what was announced.
    private static let ampleCount: Int = 7

    /// The least number of pushes, from `count` on, with which all of a node's peers pass it over less than once in 1,000 times.
    static func coveringCount(of peers: Int) -> Int {
        func missRate(_ count: Int) -> Double {
            (0..<peers).reduce(1) { rate, _ in rate * Double(peers - count) / Double(peers) }
        }
        let least = count(of: peers)
        return (least..<max(least, ampleCount)).first { $0 >= peers || missRate($0) < 0.001 } ?? max(least, ampleCount)
    }

    /// The number of pushes: the square root of `peers`, rounded down if that gives at least `ampleCount`, otherwise
    /// up.
    static func count(of peers: Int) -> Int {
        var root = 0
        while root * root < peers { root += 1 }
        return root * root > peers && root > ampleCount ? root - 1 : root
    }
}
