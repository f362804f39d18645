import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The requests for large transactions that can't be served yet, one per peer. After an empty response, the peer would conclude that
/// this node lacks the transactions, and wouldn't request them again.
struct WaitingRequests: Sendable {
    struct Request: Sendable {
        let id: UInt64
        let hashes: [Hash32]
        let peer: Peer
        let arrivedAt: Instant
    }

    /// Clients time out after five seconds.
    private static let maxWait: Duration = .seconds(3)
    private static let pollInterval: Duration = .milliseconds(50)

    private var requests: [Request] = []
    private(set) var deadline: Instant?

    /// Returns false if the peer already has a request here. Call `popFirst` next.
    mutating func append(_ request: Request) -> Bool {
        guard !requests.contains(where: { $0.peer == request.peer }) else { return false }
        requests.append(request)
        return true
    }

    /// Removes and returns the oldest request that is ready, or can't wait any longer.
    mutating func popFirst(now: Instant, where isReady: (Request) -> Bool) -> Request? {
        defer { deadline = requests.isEmpty ? nil : now + Self.pollInterval }
        return requests.firstIndex { now - $0.arrivedAt >= Self.maxWait || isReady($0) }.map { requests.remove(at: $0) }
    }
}

extension WaitingRequests.Request {
    /// Whether the request waits, for at most a second, until a private peer has fetched the same transaction.
    ///
    /// That peer is a validator behind this sentry. Other nodes also get transactions from each other, so with only an
    /// equal share of the sentry's link, the validator would fall behind their proposals.
    func yields(to peers: GossipPeers, now: Instant) -> Bool {
        guard !peer.traits.isPrivate, now - arrivedAt < .seconds(1), let first = hashes.first else { return false }
        return peers.states.indices.contains {
            peers.states[$0].peer.traits.isPrivate && peers.knowledge(of: first, at: $0) == .announced
        }
    }
}
