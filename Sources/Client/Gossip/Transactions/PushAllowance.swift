import StarlingSansIO

/// Limits the pushes that a peer could mistake for spam. Transactions beyond the limit are announced instead.
///
/// Nethermind throttles a peer that sends it more than 600 known or refused transactions in a minute, so every push to
/// it counts. For other clients only rebroadcasts count. go-ethereum and Starling have no such rule, so rebroadcasts
/// that pay the going tip (`Rebroadcast`) are pushed to them without a limit: on a private network such transactions
/// were really lost, and go-ethereum may ignore their announcements.
struct PushAllowance: Sendable {
    private enum Scope {
        case all, rebroadcasts, cheapRebroadcasts
    }

    private let scope: Scope
    /// At most 440 in any minute, which leaves a margin for transactions that the peer requests and then refuses.
    private var bucket: TokenBucket

    init(clientID: String, now: Instant) {
        let isTolerant = clientID.hasPrefix("starling/") || clientID.hasPrefix("Geth/")
        scope = isTolerant ? .cheapRebroadcasts : clientID.hasPrefix("Nethermind/") ? .all : .rebroadcasts
        bucket = TokenBucket(burst: 200, perSecond: 4, now: now)
    }

    /// Returns whether a transaction may be pushed now, and counts it.
    mutating func admits(_ item: GossipPeer.Outgoing, now: Instant) -> Bool {
        switch scope {
        case .all: bucket.take(now: now)
        case .rebroadcasts: !item.isRebroadcast || bucket.take(now: now)
        case .cheapRebroadcasts: !item.isCheap || bucket.take(now: now)
        }
    }
}
