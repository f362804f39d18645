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

    /// The indices of the chosen peers among those that haven't offered a transaction: the ones that probably still lack it when a
    /// push arrives. For a sixth of the topics one is random, so that some peers can't keep the pushes from the others.
    ///
    /// The threshold falls with more peers, and for a small transaction, which costs little more than its announcement.
    /// A transaction that no peer has yet goes to all.
    ///
    /// - Parameter roundTrips: those of the candidates. Without evidence, the nearest ones are chosen.
    /// - Parameter count: the number of all peers.
    /// - Parameter chance: returns the probability that a candidate lacks the transaction, given a guess.
    func likeliest(
        _ roundTrips: [Duration], of count: Int, topic: [UInt8], bytes: Int,
        chance: (_ index: Int, _ guess: Double) -> Double
    ) -> [Int] {
        guard roundTrips.count < count else { return Array(roundTrips.indices) }
        var random = NodeRandom(seed: hash.hash([3], localID, topic))
        let root = Self.count(of: count)
        let near = Int(Double(root * roundTrips.count) / Double(count) + .random(in: 0..<1, using: &random))
        let bar = 1.05 / Double(count).squareRoot()
        var order = roundTrips.indices.shuffled(using: &random).sorted { roundTrips[$0] < roundTrips[$1] }
            .enumerated().map { (index: $1, chance: chance($1, $0 < near ? 2 * bar : 0.65 * bar)) }
        order.sort { $0.chance > $1.chance }
        let least = bar * Double(bytes) / Double(bytes + Self.requestBytes)
        let pushes = min(order.count { $0.chance > least }, root * 3 / 2)
        if pushes > 0, pushes < order.count, Int.random(in: 0..<6, using: &random) == 0 {
            order.swapAt(pushes - 1, Int.random(in: pushes..<order.count, using: &random))
        }
        return order.prefix(pushes).map(\.index)
    }

    /// The size of a request's frame, which a push saves.
    private static let requestBytes: Int = 80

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
