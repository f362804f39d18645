import StarlingNodeRecord
import StarlingSansIO

/// Searches a large discv5 network for the few nodes that the owner wants.
///
/// A discv5 response contains full records, so an unwanted node can be recognized without a ping. It is queried
/// instead, for up to 16 further records. Each query goes to a different node, drawn as in `CandidateSample`.
struct RecordSearch: Sendable {
    /// The initial budget of queries: about ten minutes at the full rate. After that the network is probably exhausted.
    private static let burst: Double = 15_000
    private static let queriesPerSecond: Double = 4

    private var unwanted: CandidateSample = .init()
    private var budget: TokenBucket

    init(now: Instant) { budget = TokenBucket(burst: Self.burst, perSecond: Self.queriesPerSecond, now: now) }

    func deadline(demand: Int) -> Instant? { demand > 0 ? unwanted.deadline : nil }

    mutating func add(_ contact: NodeContact, random: inout NodeRandom) {
        guard !unwanted.wasDrawn(contact.id) else { return }
        unwanted.add(.init(contact: contact, version: .v5), isVerified: false, random: &random)
    }

    /// Returns a node to query now, at a rate that follows the owner's demand for candidates.
    mutating func next(demand: Int, now: Instant, random: inout NodeRandom) -> NodeContact? {
        guard demand > 0 else { return nil }
        var remaining = budget
        unwanted.demand = remaining.take(Double(CandidateSample.maxRound), now: now) ? demand : 1
        guard let entry = unwanted.draw(now: now, random: &random) else { return nil }
        _ = budget.take(now: now)
        return entry.contact
    }
}
