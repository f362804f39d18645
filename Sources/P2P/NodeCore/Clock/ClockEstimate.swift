import StarlingPrimitives
import StarlingSansIO

/// Estimates the local clock's skew against other nodes. With a wrong clock, a node rejects current blocks and its
/// discovery packets are ignored, with no other indication of the cause.
///
/// The estimate is the median of the newest samples of each subnet, so no operator counts twice. It is only logged:
/// it affects no peer, and changes no clock.
struct ClockEstimate: Sendable {
    /// How reliably a sample is known to belong to its IP address.
    enum Source: Comparable, Sendable {
        /// A datagram. Its source address can be forged.
        case datagram
        /// A connected peer.
        case peer
    }

    private struct Sample: Sendable {
        let subnet: Subnet
        let source: Source
        let difference: Duration
        let at: Instant
    }

    /// The maximum skew without a warning. Discovery packets are valid for 20 s, and a block may arrive several seconds
    /// after its timestamp.
    static let tolerance = Duration.seconds(5)
    private static let maxSubnets = 64
    private static let lifetime = Duration.seconds(600)
    private static let warningInterval = Duration.seconds(300)
    /// A warning needs samples from this number of subnets. With fewer, the difference must last for `gracePeriod`,
    /// because the first clock that a node sees may be the wrong one.
    private static let minSubnets = 3
    private static let gracePeriod = Duration.seconds(10)

    /// The one-way delay that is tolerated in addition to `tolerance`.
    private let latency: Duration
    /// The oldest first.
    private var samples: [Sample] = []
    private var skewedSince: Instant?
    private var mutedUntil: Instant?

    init(latency: Duration = .zero) { self.latency = latency }

    /// Records a sample: another clock is ahead of this node's by `difference`.
    mutating func record(_ difference: Duration, from ip: IPAddress, by source: Source, now: Instant) {
        let subnet = Subnet(ip)
        if let old = samples.first(where: { $0.subnet == subnet }), old.source > source, now - old.at < Self.lifetime {
            return
        }
        samples.removeAll { $0.subnet == subnet || now - $0.at >= Self.lifetime }
        if samples.count == Self.maxSubnets { samples.removeFirst() }
        samples.append(Sample(subnet: subnet, source: source, difference: difference, at: now))
    }

    /// The median difference and the number of its subnets; nil if it is within the tolerance, or if the last warning
    /// was less than five minutes ago.
    mutating func takeWarning(now: Instant) -> (difference: Duration, subnets: Int)? {
        guard let best = samples.map(\.source).max() else { return nil }
        let differences = samples.filter { $0.source == best }.map(\.difference).sorted()
        let median = differences[(differences.count - 1) / 2]
        let tolerated = (.zero - Self.tolerance - latency)...Self.tolerance
        guard !tolerated.contains(median) else {
            skewedSince = nil
            return nil
        }
        let since = skewedSince ?? now
        skewedSince = since
        // The newest sample must confirm the difference, because earlier ones may be of late blocks.
        guard let newest = samples.last(where: { $0.source == best }), !tolerated.contains(newest.difference),
            differences.count >= Self.minSubnets || newest.at - since >= Self.gracePeriod,
            mutedUntil.map({ $0 <= now }) ?? true
        else { return nil }
        mutedUntil = now + Self.warningInterval
        return (median, differences.count)
    }

    /// Discards all samples, because the clock was set.
    mutating func clear() { self = ClockEstimate(latency: latency) }
}

extension ClockEstimate {
    /// The lifetime that senders give their discovery packets: 20 s in most clients, 60 s in Besu.
    private static let validity: ClosedRange<Int64> = 20...60

    /// Estimates the clock difference from the expiration of a packet that has just arrived. It is zero if a sender
    /// with this node's clock could have written the expiration; nil if the expiration is absurd.
    static func difference(expiration: UInt64, unixTime: Instant) -> Duration? {
        // A difference of a century isn't a clock error, and sums must not overflow.
        let century: UInt64 = 100 * 365 * 86_400
        guard expiration < unixTime.unixSeconds + century else { return nil }
        let remaining = Int64(expiration) - Int64(unixTime.unixSeconds)
        if remaining < validity.lowerBound { return .seconds(remaining - validity.lowerBound) }
        return .seconds(max(0, remaining - validity.upperBound))
    }
}
