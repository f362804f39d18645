import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// A peer's requests for transactions and cells that can't be served yet, oldest first. After an empty response, the peer would
/// conclude that this node lacks the transactions, and wouldn't request them again.
struct WaitingRequests: Sendable {
    struct Request: Sendable {
        let id: UInt64
        let hashes: [Hash32]
        /// The cells that are requested; nil for the transactions themselves.
        var cells: CellMask?
        let arrivedAt: Instant

        fileprivate var bytes: Int { 128 + hashes.count * Hash32.byteCount }
    }

    /// Enough for 30,000 transactions, or for 6,000 requests.
    private static let maxBytes: Int = 1 << 20

    private var requests: Deque<Request> = []
    private var bytes: Int = 0

    var first: Request? { requests.first }

    /// Returns false if too many are waiting.
    mutating func append(_ request: Request) -> Bool {
        guard requests.isEmpty || bytes + request.bytes <= Self.maxBytes else { return false }
        requests.append(request)
        bytes += request.bytes
        return true
    }

    mutating func removeFirst() { bytes -= requests.popFirst()?.bytes ?? 0 }
}

extension WaitingRequests.Request {
    /// How long a large response leaves the upload budget to other messages. Clients time out after five seconds.
    private static let maxYield: Duration = .seconds(3)
    /// How long it waits until a private peer has fetched the same transaction.
    private static let maxYieldToPrivate: Duration = .seconds(1)

    /// The requested transactions that the pool has, each once.
    func entries(in pool: TransactionPool, where isVisible: (Hash32) -> Bool) -> [PoolEntry] {
        var seen: Set<Hash32> = []
        return hashes.compactMap { seen.insert($0).inserted && isVisible($0) ? pool[$0] : nil }
    }

    /// Whether a response that begins with a large transaction lets other messages go first.
    ///
    /// A private peer is a validator behind this sentry. Other nodes also get transactions from each other, so with only an equal
    /// share of the sentry's link, the validator would fall behind their proposals.
    func yields(_ first: PoolEntry, of peer: Peer, to peers: GossipPeers, hasUpload: Bool, now: Instant) -> Bool {
        guard first.pooled.size > EthLimits.maxBroadcastTransactionBytes else { return false }
        if !hasUpload, now - arrivedAt < Self.maxYield { return true }
        guard !peer.traits.isPrivate, now - arrivedAt < Self.maxYieldToPrivate else { return false }
        return peers.states.indices.contains {
            peers.states[$0].peer.traits.isPrivate && peers.knowledge(of: first.hash, at: $0) == .announced
        }
    }
}
