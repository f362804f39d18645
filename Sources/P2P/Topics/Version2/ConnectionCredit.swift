import StarlingDevP2P
import StarlingSansIO

/// The flow control of one connection, which all of its topics share.
///
/// Sending a message uses *credit* (`Topics2Message.cost`), and the receiver returns it with a Credit message.
struct ConnectionCredit: Sendable {
    /// The rate at which a peer gets credit back for *wasted* data, which this node hasn't accepted: duplicates,
    /// ignored messages, and those that await a verdict. Accepted messages have no rate limit.
    private static let wastedBytesPerSecond: Double = 4 * 1_048_576
    private static let wasteBurst: Duration = .seconds(1)
    /// A smaller window would never fill the batch that makes the peer return credit.
    private static let minWindow: Int = FlowLimits.cost(FlowLimits.creditBatch)
    /// The delay of the credit for a message that doesn't fill a batch.
    private static let receiptDelay: Duration = .milliseconds(250)

    /// The time in which the link should deliver everything in flight.
    let targetDelay: Duration

    /// The maximum credit that this node keeps in flight. It adapts to the link's speed, so that on a slow link no long
    /// queue delays other capabilities.
    private(set) var window: Int = Self.minWindow
    private(set) var totalSent: Int = 0
    /// The total credit that the peer has returned. It also acknowledges pushed messages.
    private(set) var totalReturned: Int = 0
    private var inFlight: Int { totalSent - totalReturned }
    /// The running measurement of how long the peer takes to return the credit in flight. `isFull` is whether the
    /// window was exhausted when it began.
    private var probe: (start: Instant, bytes: Int, remaining: Int, isFull: Bool)?

    /// The credit that the peer has used, and that this node hasn't returned.
    private var owed: Int = 0
    /// When to return credit that doesn't fill a batch; nil if no Publish has arrived since the last return.
    private var receiptTime: Instant?
    /// When the peer's wasted bytes will have drained at `wastedBytesPerSecond`.
    private var debtEnd: Instant
    /// The time until which the peer is assumed to saturate this node's downlink, because one of its responses took
    /// longer than `targetDelay`.
    var lateUntil: Instant

    init(_ peer: Peer, now: Instant) {
        targetDelay = peer.scaled(.milliseconds(500)) + min(peer.traits.roundTrip, .seconds(1)) * 2
        debtEnd = now
        lateUntil = now
    }

    // MARK: Sending

    /// The unused part of the window. A message of any size may be sent while this is positive.
    var available: Int { window - inFlight }

    mutating func sent(_ cost: Int, now: Instant) {
        totalSent += cost
        let isFull = available <= 0
        guard isFull ? probe?.isFull != true : probe == nil && inFlight >= Self.minWindow else { return }
        probe = (now, inFlight, inFlight, isFull)
    }

    /// Whether the measured credit has been in flight for long enough that the link may be slow.
    func isSlow(now: Instant) -> Bool { probe.map { now - $0.start > targetDelay / 4 } ?? false }

    /// Records returned credit, and resizes the window if that completes a measurement.
    ///
    /// - Parameter downlinkDelay: how long the Credit message may have been queued behind other peers' data. It is
    ///   added to the target, because a smaller window wouldn't shorten it.
    mutating func returned(_ amount: Int, downlinkDelay: Duration, now: Instant) {
        totalReturned = min(totalSent, totalReturned + amount)
        probe?.remaining -= amount
        guard let probe, probe.remaining < FlowLimits.creditBatch else { return }
        self.probe = nil
        let target = targetDelay + downlinkDelay
        let fitting = Double(probe.bytes) * min(4, target / max(now - probe.start, .milliseconds(1)))
        guard probe.isFull else {
            // A window that is too large for the link may never fill, because the peer's request window limits the data
            // in flight first. So it must be able to shrink without having been full.
            if now - probe.start > target { window = max(Self.minWindow, Int(fitting), window / 2) }
            return
        }
        window = min(FlowLimits.credit, max(Self.minWindow, Int(fitting)))
    }

    // MARK: Receiving

    /// Returns false if the peer has exceeded its credit.
    mutating func received(_ message: Topics2Message, now: Instant) -> Bool {
        let cost = message.cost
        if case .topic(_, .publish) = message, receiptTime == nil { receiptTime = now + Self.receiptDelay }
        owed += cost
        debtEnd = max(debtEnd, now) + Self.duration(of: cost)
        return owed <= FlowLimits.credit + FlowLimits.cost(FlowLimits.maxMessageBytes)
    }

    /// Removes an accepted message from the wasted bytes.
    mutating func accepted(_ cost: Int) { debtEnd = debtEnd + (.zero - Self.duration(of: cost)) }

    /// When to return credit; nil while too little is owed.
    var returnTime: Instant? {
        let earliest = debtEnd + (.zero - Self.wasteBurst)
        return owed >= FlowLimits.creditBatch ? earliest : receiptTime.map { max($0, earliest) }
    }

    mutating func takeOwed() -> Int {
        receiptTime = nil
        return exchange(&owed, with: 0)
    }

    private static func duration(of cost: Int) -> Duration {
        .nanoseconds(Int64(Double(cost) / wastedBytesPerSecond * 1e9))
    }
}
