import DevP2P
import Gossip
import Primitives

/// The users who wait for the results of their transactions.
///
/// Their number is bounded by the users' share in `Admission`.
struct Submissions: Sendable {
    private struct Waiting: Sendable {
        let reply: @Sendable (Submission.Results?) -> Reply
        var results: [Result<Hash32, PoolError>?]
        var missing: Int
    }

    private var waiting: [UInt64: Waiting] = [:]
    private var lastTicket: UInt64 = 0

    var isEmpty: Bool { waiting.isEmpty }

    /// Adds a user who waits for the results of `count` transactions, at least one.
    ///
    /// - Returns: the ticket by which to find the user.
    mutating func add(count: Int, _ reply: @escaping @Sendable (Submission.Results?) -> Reply) -> UInt64 {
        lastTicket += 1
        waiting[lastTicket] = Waiting(reply: reply, results: Array(repeating: nil, count: count), missing: count)
        return lastTicket
    }

    /// Notes the result of one transaction, and replies to its user if it was the last one.
    mutating func reply(
        _ result: Result<Hash32, PoolError>, at index: Int, of ticket: UInt64, _ node: inout ChainContext
    ) {
        guard var user = waiting.removeValue(forKey: ticket) else { return }
        user.results[index] = result
        user.missing -= 1
        guard user.missing > 0 else { return node.emit(.reply(user.reply(user.results.compactMap { $0 }))) }
        waiting[ticket] = user
    }

    /// Removes all users. Returns their replies, without results, in the order of their tickets.
    mutating func cancelAll() -> [Reply] {
        defer { waiting = [:] }
        return waiting.sorted { $0.key < $1.key }.map { $0.value.reply(nil) }
    }
}
