import DequeModule
import DevP2P
import SansIO

/// Paces the losses that a node reports to its neighbours on the word of others. Nothing validates these, so a stranger can invent them.
struct ForwardedLosses: Sendable {
    typealias Loss = MessageFetcher.Loss

    private static let capacity: Int = 32_768
    private static let interval: Duration = .milliseconds(250)

    private var queue: Deque<Loss> = []
    private var allowance: TokenBucket
    /// The number of losses that didn't fit, for each neighbour that doesn't know of them.
    private var overflow: [ConnectionID: Int] = [:]
    private(set) var deadline: Instant?
    /// False once the topic has forwarded a message without validating it. A stranger gains nothing from reports there.
    var isPaced: Bool = true

    init(now: Instant) { allowance = TokenBucket(burst: Double(FlowLimits.maxReports), perSecond: 256, now: now) }

    mutating func append(_ loss: Loss, neighbours: [ConnectionID]) {
        let receivers = neighbours.filter { !loss.informed.contains($0) }
        guard !receivers.isEmpty else { return }
        guard isPaced, queue.count >= Self.capacity else { return queue.append(loss) }
        for receiver in receivers {
            overflow[receiver] = min((overflow[receiver] ?? 0) + loss.report.amount, Int(UInt32.max))
        }
    }

    mutating func remove(_ neighbour: ConnectionID) { overflow[neighbour] = nil }

    /// Returns the losses to report now, and the counts to report as a gap.
    mutating func takeDue(now: Instant) -> (losses: [Loss], omitted: [ConnectionID: Int]) {
        guard !queue.isEmpty, !isPaced || deadline ?? now <= now else { return ([], [:]) }
        var due: [Loss] = []
        while !queue.isEmpty, !isPaced || allowance.take(now: now) { due.append(queue.removeFirst()) }
        deadline = queue.isEmpty ? nil : now + Self.interval
        return (due, exchange(&overflow, with: [:]))
    }
}
