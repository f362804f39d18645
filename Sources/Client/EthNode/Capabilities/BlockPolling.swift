import StarlingDevP2P
import StarlingGossip
import StarlingSansIO

/// Decides when `EthNode` polls its block-related parts: the downloads, the chain queue and the consensus engine.
///
/// Most inputs only carry transactions or serve a peer's request, and can't give those parts any work. The decision is
/// derived from each input where it is dispatched, so handlers never request a poll. Inputs need a poll unless a rule
/// here exempts them.
struct BlockPolling: Sendable {
    /// Whether an input since the last complete poll may have affected the block-related parts.
    private(set) var isNeeded: Bool = true
    /// The earliest deadline of the block-related parts, as of the last poll.
    private(set) var deadline: Instant?

    func isDue(now: Instant) -> Bool { deadline ?? .distantFuture <= now }

    /// Records a call from the kernel.
    ///
    /// - Parameter isClockSet: whether the wall clock has changed, which moves deadlines.
    mutating func record(_ call: HostCall, now: Instant, isClockSet: Bool) {
        switch call {
        // The resulting events and job results are recorded separately.
        case .received, .jobCompleted: require(if: isClockSet)
        case .deadlineReached: require(if: isClockSet || isDue(now: now))
        default: require()
        }
    }

    /// Records an event of a capability.
    mutating func record(_ event: ChainHosts.Event) {
        switch event {
        case .eth(.message(_, let message)): require(if: !message.isTransactionGossip)
        case .txids: break
        default: require()
        }
    }

    /// Records the result of one of the chain's own jobs.
    mutating func record(_ result: EthJobResult) {
        if case .admission = result { return }
        require()
    }

    /// Records a call to the consensus engine, which may make chain requests in any call.
    mutating func recordEngineCall() { require() }

    /// Ends a poll.
    ///
    /// - Parameter isDrained: false if effects remain, so that the next call must poll again.
    mutating func finish(deadline: Instant?, isDrained: Bool) { (self.deadline, isNeeded) = (deadline, !isDrained) }

    private mutating func require(if condition: Bool = true) { isNeeded = isNeeded || condition }
}
