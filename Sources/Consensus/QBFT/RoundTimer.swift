import StarlingBlocks
import StarlingSansIO

/// The round timeout of one height, with exponential back-off.
///
/// The timeout doubles with each round that timed out. It doesn't depend on the round number, which also grows through
/// restarts and catching up, and then says nothing about the network's latency.
///
/// A round with a `RoundObstacle` gets a shorter timeout. That one doubles whenever it proves too short, so slow validators are
/// eventually waited for, whatever faulty ones claim about their rounds.
struct RoundTimer: Sendable {
    private let config: QBFTConfig
    private var failedRounds: UInt64 = 0
    /// When a quorum had entered the current round; nil while the timer is stopped.
    private var startedAt: Instant?
    /// The obstacle of the current round, and the end of the shorter timeout.
    private var early: (obstacle: RoundObstacle, deadline: Instant)?

    /// Whether the round has a large proposal. It gets twice the time, because others may have to download its transactions.
    private var hasLargeProposal: Bool = false
    /// `HeightAgreement.isProposalUnderway`, which has the same effect.
    var isProposalUnderway: Bool = false

    init(_ config: QBFTConfig) { self.config = config }

    private var timeout: Duration { .seconds(Int64(config.timeout(afterFailures: failedRounds))) }

    /// When the current round expires; nil while the timer is stopped.
    var deadline: Instant? {
        startedAt.map {
            min($0 + timeout * (hasLargeProposal || isProposalUnderway ? 2 : 1), early?.deadline ?? .distantFuture)
        }
    }

    func isPastHalf(now: Instant) -> Bool { startedAt.map { now - $0 >= timeout / 2 } ?? false }

    mutating func proposed(_ block: Block) { hasLargeProposal = block.transactionBytes > ProposalLimit.minBytes }

    mutating func start(now: Instant) { startedAt = now }

    /// Called when the round is left or decided. Validators mostly follow the first ones whose timers expire, so half of the timeout
    /// counts as a failure; otherwise only those few would back off.
    mutating func stop(now: Instant) {
        if isPastHalf(now: now) { failedRounds += 1 }
        (startedAt, early, hasLargeProposal) = (nil, nil, false)
    }

    /// Starts, keeps or cancels the shorter timeout.
    ///
    /// - Parameter lateArrivals: `HeightAgreement.lateArrivals`.
    mutating func update(_ obstacle: RoundObstacle?, lateArrivals: UInt64, now: Instant) {
        guard startedAt != nil, let obstacle else { return early = nil }
        guard obstacle != early?.obstacle else { return }
        let seconds: UInt64 =
            switch obstacle {
            // One round a second is the rate that other nodes accept (`VoteBounds`).
            case .quorumAhead: 1 << min(lateArrivals, 32)
            // Besu may propose without a round change of its own, so the proposer gets the time to build a block.
            case .absentProposer: config.timeout(afterFailures: lateArrivals)
            }
        early = (obstacle, now + .seconds(Int64(seconds)))
    }
}
