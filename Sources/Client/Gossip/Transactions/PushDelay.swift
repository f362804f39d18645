import StarlingEthWire

/// How long the node waits for a push after it has heard of a transaction.
///
/// The wait doubles when a push overtakes a request, and shrinks slowly when a request was needed. So about one request in six
/// is wasted, and a busy node whose peers only announce doesn't wait at all. Peers can't make it longer than `arrivalWait`.
struct PushDelay: Sendable {
    private let limits: TransactionGossipLimits
    private(set) var wait: Duration = .zero

    init(limits: TransactionGossipLimits) { self.limits = limits }

    /// The wait after an announcement. In a hurry, it is longer for a small transaction, whose request costs about as much as its push.
    ///
    /// - Parameter roundTrip: that of the announcer; nil unless the node hurries.
    func wait(forBytes bytes: UInt32, roundTrip: Duration?) -> Duration {
        roundTrip.map { min($0 * (0.2 + 30 / Double(max(100, bytes))), .milliseconds(50)) } ?? wait
    }

    /// Hashes that become due within this time join the current request.
    var slack: Duration { isAtLimit ? limits.gatherSlack : limits.gatherSlack * (wait / limits.arrivalWait) }

    var isAtLimit: Bool { wait >= limits.arrivalWait }

    /// Whether the node waits for a transaction of this size.
    func applies(toBytes size: UInt32) -> Bool { size <= EthLimits.maxBroadcastTransactionBytes }

    /// Records a message with a push that came after the node had stopped waiting for it.
    mutating func pushWasLate() { wait = min(limits.arrivalWait, max(wait * 2, limits.arrivalWait / 32)) }

    /// Records a response with a transaction that could have been pushed, and wasn't.
    mutating func requestWasNeeded() { wait = wait > limits.arrivalWait / 64 ? wait * 7 / 8 : .zero }
}
