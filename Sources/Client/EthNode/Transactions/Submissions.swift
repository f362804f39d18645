import StarlingDevP2P
import StarlingGossip
import StarlingPrimitives

/// The local submissions that await their results.
///
/// Their number is bounded by the local share in `Admission`.
struct Submissions: Sendable {
    private struct Waiting: Sendable {
        let reply: @Sendable (Submission.Results?) -> Reply
        var results: [Result<Hash32, PoolError>?]
        var missing: Int
    }

    private var waiting: [UInt64: Waiting] = [:]
    private var lastTicket: UInt64 = 0

    var isEmpty: Bool { waiting.isEmpty }

    /// Adds a submission of `count` transactions, at least one.
    ///
    /// - Returns: the ticket that identifies it.
    mutating func add(count: Int, _ reply: @escaping @Sendable (Submission.Results?) -> Reply) -> UInt64 {
        lastTicket += 1
        waiting[lastTicket] = Waiting(reply: reply, results: Array(repeating: nil, count: count), missing: count)
        return lastTicket
    }

    /// Records the result of one transaction, and replies if it completes the submission.
    mutating func reply(
        _ result: Result<Hash32, PoolError>, at index: Int, of ticket: UInt64, _ node: inout ChainContext
    ) {
        guard var submission = waiting.removeValue(forKey: ticket) else { return }
        submission.results[index] = result
        submission.missing -= 1
        guard submission.missing > 0 else {
            return node.emit(.reply(submission.reply(submission.results.compactMap { $0 })))
        }
        waiting[ticket] = submission
    }

    /// Cancels all submissions. Returns their nil replies in ticket order.
    mutating func cancelAll() -> [Reply] {
        defer { waiting = [:] }
        return waiting.sorted { $0.key < $1.key }.map { $0.value.reply(nil) }
    }
}
