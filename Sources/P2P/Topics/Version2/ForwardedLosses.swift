import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// Rate-limits the loss reports that this node forwards to its neighbours. Reports can't be validated, so any peer can
/// forge them.
struct ForwardedLosses: Sendable {
    typealias Loss = MessageFetcher.Loss

    private static let capacity: Int = 32_768
    private static let interval: Duration = .milliseconds(250)

    private var queue: Deque<Loss> = []
    private var allowance: TokenBucket
    /// For each neighbour, the number of lost messages whose reports didn't fit into the queue.
    private var overflow: [ConnectionID: Int] = [:]
    private(set) var deadline: Instant?
    /// Whether the rate limit applies. It is lifted once the topic has forwarded a message without validating it,
    /// because an attacker could then flood the topic with messages just as well as with reports.
    var isPaced: Bool = true

    init(now: Instant) { allowance = TokenBucket(burst: Double(FlowLimits.maxReports), perSecond: 256, now: now) }

    mutating func append(_ losses: [Loss], for feeds: [NeighbourFeed]) {
        let neighbours: [ConnectionID] = losses.isEmpty ? [] : feeds.map(\.neighbour.connection)
        for loss in losses { append(loss, neighbours: neighbours) }
    }

    mutating func append(_ loss: Loss, neighbours: [ConnectionID]) {
        let receivers = neighbours.filter { !loss.informed.contains($0) }
        guard !receivers.isEmpty else { return }
        guard isPaced, queue.count >= Self.capacity else { return queue.append(loss) }
        for receiver in receivers {
            overflow[receiver] = min((overflow[receiver] ?? 0) + loss.report.amount, Int(UInt32.max))
        }
    }

    mutating func remove(_ neighbour: ConnectionID) { overflow[neighbour] = nil }

    /// Returns the losses to report now, and each neighbour's count of omitted reports, which becomes a gap
    /// (`LossReports`).
    mutating func takeDue(now: Instant) -> (losses: [Loss], omitted: [ConnectionID: Int]) {
        guard !queue.isEmpty, !isPaced || deadline ?? now <= now else { return ([], [:]) }
        var due: [Loss] = []
        while !queue.isEmpty, !isPaced || allowance.take(now: now) { due.append(queue.removeFirst()) }
        deadline = queue.isEmpty ? nil : now + Self.interval
        return (due, exchange(&overflow, with: [:]))
    }
}
