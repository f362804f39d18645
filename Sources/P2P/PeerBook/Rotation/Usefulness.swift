import DevP2P
import SansIO

/// A sum that halves with each half-life; between two halvings it falls linearly.
struct DecayingSum: Hashable, Sendable {
    private var amount = 0.0
    private var updated = Instant(nanoseconds: 0)

    mutating func add(_ more: Double, limit: Double, halfLife: Duration, now: Instant) {
        amount = min(limit, value(halfLife: halfLife, now: now) + more)
        updated = now
    }

    func value(halfLife: Duration, now: Instant) -> Double {
        let (halvings, rest) = max(0, (now - updated).nanoseconds)
            .quotientAndRemainder(dividingBy: halfLife.nanoseconds)
        guard halvings < 62 else { return 0 }
        return amount / Double(1 << halvings) * (1 - Double(rest) / Double(halfLife.nanoseconds) / 2)
    }
}

/// What a peer has contributed lately in this session, by criterion. All sums decay (`meritHalfLifeSeconds`).
struct Usefulness: Sendable {
    /// What peers are ranked by. The best peers by each criterion keep their slots. Bytes are none: whoever has a fast line
    /// could buy a slot by them.
    enum Criterion: CaseIterable {
        case blocks, transactions, latency
    }

    /// The latency of fewer answers isn't significant.
    private static let minAnswers = 3.0
    /// Without a limit, an hour of answers at full speed would protect a slot for hours.
    private static let maxBytes = Double(64 << 20)

    private var blocks = DecayingSum()
    /// Transactions that blocks have included.
    private var transactions = DecayingSum()
    /// Transactions that the pool has accepted. They only show that the peer isn't idle, and only for half a half-life if no
    /// block includes any: such transactions cost nothing.
    private var gossip = DecayingSum()
    /// When it brought the first of these since a block has included one.
    private var unincludedSince: Instant?
    private var bytes = DecayingSum()
    private var answers = DecayingSum()
    /// A moving average: each new value has a weight of an eighth.
    private var latency: Duration?
    /// Until when the peer may owe answers because it has a limit, and has spent it on what it has sent.
    private var spentUntil: Instant?
    /// What it has failed to deliver.
    var lapses: Lapses = Lapses()

    /// The lowest limit of its upload that an operator can set, in bytes per second. An answer takes a node with this limit so long.
    private static let lowestLimit = 1_024.0
    /// However much a peer has sent, it isn't silent for longer without an offence.
    private static let longestPause = Duration.seconds(300)
    /// What an answer that is late or empty uses up of that time: about as long as requests wait.
    private static let pausePerAnswer = Duration.seconds(8)

    mutating func add(_ merit: Merit, bytes count: Int, latency new: Duration?, _ table: ReputationTable, now: Instant)
    {
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        let (points, limit) = (Double(table[merit]), Double(table[.meritMaximum]))
        switch merit {
        case .firstBlock: blocks.add(points, limit: limit, halfLife: halfLife, now: now)
        case .firstTransaction:
            gossip.add(points, limit: limit, halfLife: halfLife, now: now)
            unincludedSince = unincludedSince ?? now
        case .includedTransaction:
            transactions.add(points, limit: limit, halfLife: halfLife, now: now)
            unincludedSince = nil
        case .usefulResponse:
            answers.add(points, limit: limit, halfLife: halfLife, now: now)
            let pause = Duration.seconds(Double(max(0, count)) / Self.lowestLimit)
            spentUntil = min(now + Self.longestPause, max(spentUntil ?? now, now) + pause)
        }
        bytes.add(Double(max(0, count)), limit: Self.maxBytes, halfLife: halfLife, now: now)
        if let new { latency = latency.map { $0 + (new - $0) / 8 } ?? new }
    }

    /// Whether a limit of the peer's upload may be the reason why an answer is late or empty. Uses up a part of the time for which
    /// what the peer has sent explains that.
    mutating func explainsLateness(now: Instant) -> Bool {
        guard let moment = spentUntil, moment > now else { return false }
        spentUntil = moment + (.zero - Self.pausePerAnswer)
        return true
    }

    /// The rank by a criterion: higher is better, and 0 gives no protection.
    func rank(by criterion: Criterion, _ table: ReputationTable, now: Instant) -> Double {
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        switch criterion {
        case .blocks: return blocks.value(halfLife: halfLife, now: now)
        case .transactions: return transactions.value(halfLife: halfLife, now: now)
        case .latency:
            guard let latency, answers.value(halfLife: halfLife, now: now) >= Self.minAnswers else { return 0 }
            return 1 / max(latency.inSeconds, 1e-6)
        }
    }

    /// The best kind of data contributed lately. Less than half a point no longer counts.
    func contribution(_ table: ReputationTable, now: Instant) -> Contribution {
        if rank(by: .blocks, table, now: now) >= 0.5 { return .blocks }
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        let isBarren = unincludedSince.map { now - $0 > .nanoseconds(halfLife.nanoseconds / 2) } ?? false
        let others = [transactions, answers] + (isBarren ? [] : [gossip])
        let points = others.reduce(0) { $0 + $1.value(halfLife: halfLife, now: now) }
        return points >= 0.5 ? .gossip : .nothing
    }

    /// The present values, rounded, for the operator.
    func summary(_ table: ReputationTable, now: Instant) -> PeerUsefulness {
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        func whole(_ sum: DecayingSum) -> Int { Int(sum.value(halfLife: halfLife, now: now).rounded()) }
        return PeerUsefulness(
            blocks: whole(blocks), transactions: whole(transactions), bytes: whole(bytes), latency: latency)
    }
}

/// What a peer has contributed lately, by criterion. The values decay; see `ReputationSetting.meritHalfLifeSeconds`.
public struct PeerUsefulness: Hashable, Sendable {
    /// Points for valid blocks that it delivered first.
    public let blocks: Int
    /// Points for transactions that it delivered first and that blocks have included.
    public let transactions: Int
    /// The bytes received in responses to requests.
    public let bytes: Int
    /// The average response time; nil before the first response.
    public let latency: Duration?

    /// Creates a summary. The defaults describe a peer that has contributed nothing.
    public init(blocks: Int = 0, transactions: Int = 0, bytes: Int = 0, latency: Duration? = nil) {
        self.blocks = blocks
        self.transactions = transactions
        self.bytes = bytes
        self.latency = latency
    }
}
