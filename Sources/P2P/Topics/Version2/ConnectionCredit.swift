import DevP2P
import SansIO

/// The flow control of one connection, which all of its topics share.
struct ConnectionCredit: Sendable {
    /// The rate at which a peer gets credit back for data that this node doesn't accept: duplicates, ignored messages, and
    /// those that await a verdict. Accepted messages have no rate limit.
    private static let wastedBytesPerSecond: Double = 4 * 1_048_576
    private static let wasteBurst: Duration = .seconds(1)

    /// The time in which the link should deliver everything in flight.
    let targetDelay: Duration

    /// The part of its credit that this node uses. It follows the link's speed, so that a slow link builds no long queue in front
    /// of other capabilities.
    private var window: Int = 64 << 10
    private var inFlight: Int = 0
    /// A measurement of how long a full window takes to be returned.
    private var probe: (start: Instant, bytes: Int, remaining: Int)?

    /// The credit that the peer has used, and that this node hasn't returned.
    private var owed: Int = 0
    /// When the peer's wasted bytes are paid off.
    private var debtEnd: Instant

    init(_ peer: Peer, now: Instant) {
        targetDelay = peer.scaled(.milliseconds(500)) + min(peer.traits.roundTrip, .seconds(1)) * 2
        debtEnd = now
    }

    // MARK: Sending

    /// A message of any size may be sent while this is positive.
    var available: Int { window - inFlight }

    mutating func sent(_ cost: Int, now: Instant) {
        inFlight += cost
        if available <= 0, probe == nil { probe = (now, inFlight, inFlight) }
    }

    mutating func returned(_ amount: Int, now: Instant) {
        inFlight = max(0, inFlight - amount)
        probe?.remaining -= amount
        guard let probe, probe.remaining < FlowLimits.creditBatch else { return }
        self.probe = nil
        let fitting = Double(probe.bytes) * min(4, targetDelay / max(now - probe.start, .milliseconds(1)))
        window = min(FlowLimits.credit, max(2 * FlowLimits.creditBatch, Int(fitting)))
    }

    // MARK: Receiving

    /// Returns false if the peer has exceeded its credit.
    mutating func received(_ cost: Int, now: Instant) -> Bool {
        owed += cost
        debtEnd = max(debtEnd, now) + Self.duration(of: cost)
        return owed <= FlowLimits.credit + FlowLimits.cost(FlowLimits.maxMessageBytes)
    }

    mutating func accepted(_ cost: Int) { debtEnd = debtEnd + (.zero - Self.duration(of: cost)) }

    /// When to return credit; nil while too little is owed.
    var returnTime: Instant? { owed < FlowLimits.creditBatch ? nil : debtEnd + (.zero - Self.wasteBurst) }

    mutating func takeOwed() -> Int { exchange(&owed, with: 0) }

    private static func duration(of cost: Int) -> Duration {
        .nanoseconds(Int64(Double(cost) / wastedBytesPerSecond * 1e9))
    }
}
