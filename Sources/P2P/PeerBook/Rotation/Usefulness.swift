import StarlingDevP2P
import StarlingSansIO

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

/// A peer's recent contributions in this session, by criterion. All sums decay (`meritHalfLifeSeconds`).
struct Usefulness: Sendable {
    /// The criteria for ranking peers. The best peers by each keep their slots. Bytes served isn't one, because
    /// bandwidth would buy a slot.
    enum Criterion: CaseIterable {
        case blocks, transactions, latency
    }

    /// With fewer responses, the latency isn't significant.
    private static let minResponses = 3.0
    /// The cap on `bytes`, which is only displayed and doesn't affect a peer's rank.
    private static let maxBytes = Double(64 << 20)

    private var blocks = DecayingSum()
    /// Transactions that blocks have included.
    private var transactions = DecayingSum()
    /// Transactions that the pool has accepted. They show only that the peer isn't idle. If no block includes any, they
    /// count only for half a half-life, because such transactions are free.
    private var gossip = DecayingSum()
    /// When the peer delivered its first transaction after the last included one.
    private var unincludedSince: Instant?
    private var bytes = DecayingSum()
    private var responses = DecayingSum()
    /// A moving average: each new value has a weight of an eighth.
    private var latency: Duration?
    /// The end of the grace period, during which the peer's upload limit can explain late responses.
    private var graceUntil: Instant?
    /// Its timeouts and empty responses.
    var lapses: Lapses = Lapses()

    /// The lowest upload limit that an operator can set, in bytes per second. A response earns as much grace as it
    /// takes to send at this rate.
    private static let minUploadRate = 1_024.0
    /// The maximum grace period, however much a peer has sent.
    private static let maxGrace = Duration.seconds(300)
    /// The grace that a late or empty response uses up: about one request timeout.
    private static let gracePerResponse = Duration.seconds(8)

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
            responses.add(points, limit: limit, halfLife: halfLife, now: now)
            let grace = Duration.seconds(Double(max(0, count)) / Self.minUploadRate)
            graceUntil = min(now + Self.maxGrace, max(graceUntil ?? now, now) + grace)
        }
        bytes.add(Double(max(0, count)), limit: Self.maxBytes, halfLife: halfLife, now: now)
        if let new { latency = latency.map { $0 + (new - $0) / 8 } ?? new }
    }

    /// Returns whether the peer's upload limit can explain a late or empty response, and if so uses up part of its
    /// grace.
    mutating func consumeGrace(now: Instant) -> Bool {
        guard let moment = graceUntil, moment > now else { return false }
        graceUntil = moment + (.zero - Self.gracePerResponse)
        return true
    }

    /// The rank by a criterion: higher is better, and 0 gives no protection.
    func rank(by criterion: Criterion, _ table: ReputationTable, now: Instant) -> Double {
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        switch criterion {
        case .blocks: return blocks.value(halfLife: halfLife, now: now)
        case .transactions: return transactions.value(halfLife: halfLife, now: now)
        case .latency:
            guard let latency, responses.value(halfLife: halfLife, now: now) >= Self.minResponses else { return 0 }
            return 1 / max(latency.inSeconds, 1e-6)
        }
    }

    /// The most valuable kind of data contributed recently. Less than half a point doesn't count.
    func contribution(_ table: ReputationTable, now: Instant) -> Contribution {
        if rank(by: .blocks, table, now: now) >= 0.5 { return .blocks }
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        let isGossipStale = unincludedSince.map { now - $0 > .nanoseconds(halfLife.nanoseconds / 2) } ?? false
        let others = [transactions, responses] + (isGossipStale ? [] : [gossip])
        let points = others.reduce(0) { $0 + $1.value(halfLife: halfLife, now: now) }
        return points >= 0.5 ? .gossip : .nothing
    }

    /// The current values, rounded for display.
    func summary(_ table: ReputationTable, now: Instant) -> PeerUsefulness {
        let halfLife = Duration.seconds(table[.meritHalfLifeSeconds])
        func whole(_ sum: DecayingSum) -> Int { Int(sum.value(halfLife: halfLife, now: now).rounded()) }
        return PeerUsefulness(
            blocks: whole(blocks), transactions: whole(transactions), bytes: whole(bytes), latency: latency)
    }
}

/// A peer's recent contributions, by criterion. The values decay; see `ReputationSetting.meritHalfLifeSeconds`.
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
