import StarlingPrimitives
import StarlingSansIO

/// Limits the work that others can cause: key recoveries, before the signer of a datagram is known, and responses, once
/// it is known.
///
/// The source of a datagram can be forged, so a flood from a forged address must not use up the limit of the node at
/// that address. Expected responses bypass this limiter. Before the key recovery, each address has a share of the
/// recoveries, and datagrams beyond that share draw on a common spare budget. So a flood doesn't lock out its forged
/// address while that budget lasts. After the recovery, a sender with an endpoint proof has its own token bucket, to
/// which only packets with its signature are charged.
struct IngressLimiter: Sendable {
    /// To whom a request is charged.
    enum Payer: Hashable, Sendable {
        case proved(PeerAddress)
        /// All senders without an endpoint proof at one address. They share a bucket, because our responses go to that
        /// address.
        case stranger(Endpoint)
    }

    /// Datagrams per address, and requests per payer. A peer in a lookup sends a few datagrams per second.
    static let perPayer = (burst: 100.0, perSecond: 20.0)
    /// The budget of key recoveries for datagrams within their address's share, and also the size of the spare budget.
    /// Together, 2,000 per second take less than a tenth of one core.
    static let recoveries = (burst: 2000.0, perSecond: 1000.0)
    /// The number of addresses and senders remembered while their buckets fill: at least this many of the latest, at most
    /// twice as many.
    static let capacity = 4096

    private enum Account: Hashable, Sendable {
        case proved(PeerAddress)
        case strangers(DatagramSource)
    }

    private var shares = BoundedMap<DatagramSource, TokenBucket>(capacity: capacity)
    private var accounts = BoundedMap<Account, TokenBucket>(capacity: capacity)
    private var shared: TokenBucket
    private var spare: TokenBucket
    private var aged: Instant

    init(now: Instant) {
        shared = TokenBucket(burst: Self.recoveries.burst, perSecond: Self.recoveries.perSecond, now: now)
        spare = shared
        aged = now
    }

    /// Forgets buckets that have had time to refill, and so are equivalent to new ones.
    private mutating func age(_ now: Instant) {
        guard now - aged >= .seconds(Self.perPayer.burst / Self.perPayer.perSecond) else { return }
        shares.age()
        accounts.age()
        aged = now
    }

    /// Charges a key recovery for a datagram from this address; false if the limits are reached.
    mutating func admitDatagram(from endpoint: Endpoint, now: Instant) -> Bool {
        age(now)
        let source = DatagramSource(endpoint)
        var share = shares[source] ?? Self.fullBucket(now)
        let isWithinShare = share.take(now: now)
        shares[source] = share
        return isWithinShare && shared.take(now: now) || spare.take(now: now)
    }

    /// Charges a packet that isn't an expected response to its payer; false if the limit is reached.
    mutating func admitRequest(_ payer: Payer, now: Instant) -> Bool {
        let account: Account =
            switch payer {
            case .proved(let sender): .proved(sender)
            case .stranger(let endpoint): .strangers(DatagramSource(endpoint))
            }
        var bucket = accounts[account] ?? Self.fullBucket(now)
        let isTaken = bucket.take(now: now)
        accounts[account] = bucket
        return isTaken
    }

    private static func fullBucket(_ now: Instant) -> TokenBucket {
        TokenBucket(burst: perPayer.burst, perSecond: perPayer.perSecond, now: now)
    }
}
