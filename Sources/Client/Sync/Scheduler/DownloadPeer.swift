import StarlingDevP2P
import StarlingEthWire
import StarlingSansIO

/// What the scheduler knows about a peer.
struct DownloadPeer: Sendable {
    private static let maxExpired: Int = 8

    /// The peer with its version of each protocol; nil if it doesn't share that one.
    var eth: Peer?
    var snap: Peer?
    /// The blocks that it claims to have.
    var earliest: UInt64 = 0
    var latest: UInt64?
    let seniority: Seniority
    /// By `DownloadKind`.
    var performance: [PeerPerformance]
    /// The statistics for operators; nil before the first request.
    var responses: ResponseRecord?
    /// The latest requests that have timed out, oldest first.
    var expired: [DownloadRequest] = []
    /// The highest ID of a request whose response may still come, but isn't in `expired`.
    var lastForgotten: UInt64 = 0

    subscript(kind: DownloadKind) -> PeerPerformance {
        get { performance[kind.rawValue] }
        set { performance[kind.rawValue] = newValue }
    }

    /// The session that can serve a kind of request; nil if there is none.
    func session(for kind: DownloadKind) -> (peer: Peer, usesSnap: Bool)? {
        switch kind {
        case .state, .stateProof: return snap.map { ($0, true) }
        default:
            guard let eth else { return nil }
            guard let records = kind.records, !records.isSupported(by: EthVersion(of: eth)) else {
                return (eth, false)
            }
            return snap.flatMap { records.isSupported(bySnap: $0.version) ? ($0, true) : nil }
        }
    }

    /// Its offer for a kind of request, however many are pending; nil if it can't serve that kind.
    func offer(_ kind: DownloadKind) -> DownloadOffer? {
        session(for: kind).map { peer, usesSnap in
            DownloadOffer(
                kind: kind, peer: peer, usesSnap: usesSnap, size: self[kind].size.count, earliest: earliest,
                latest: latest, seniority: seniority)
        }
    }

    /// Whether its response to a request is worth waiting for, although another peer has answered a copy: it is proven, about as
    /// fast and not overdue, or it is an older connection that hasn't had its chance yet.
    func willAnswer(_ request: DownloadRequest, after copy: DownloadRequest, of other: DownloadPeer, now: Instant)
        -> Bool
    {
        let own = self[request.kind]
        guard own.failures == 0 else { return false }
        guard own.isProven else { return seniority < other.seniority }
        let time = max(other[copy.kind].requestTime, copy.latency)
        let isAsFast = !other[copy.kind].isProven || own.requestTime * copy.size <= time * request.size * 2
        return isAsFast && now - request.sentAt < own.expectedTime * 2
    }

    /// Keeps a request that has timed out, for a late response, unless it holds partial receipts, which are large.
    mutating func remember(_ request: DownloadRequest) {
        guard !request.content.hasPartialReceipts else { return forget(request) }
        expired.append(request)
        if expired.count > Self.maxExpired { forget(expired.removeFirst()) }
    }

    private mutating func forget(_ request: DownloadRequest) { lastForgotten = max(lastForgotten, request.id) }
}
