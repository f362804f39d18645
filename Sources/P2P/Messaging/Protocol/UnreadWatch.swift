import StarlingDevP2P
import StarlingSansIO

/// Reports the types of one-way messages that have no reader some time after their first arrival.
struct UnreadWatch: Sendable {
    private static let gracePeriod: Duration = .seconds(5)
    private static let maxWatched: Int = 64

    let receiver: ReplyTo<String>
    var deadlines: DeadlineHeap<Inbox.Mailbox> = DeadlineHeap()

    mutating func arrived(
        in mailbox: Inbox.Mailbox, _ pending: inout PendingOperations, _ node: inout MessageProtocol.Context
    ) {
        guard deadlines[mailbox] == nil, deadlines.count < Self.maxWatched else { return }
        deadlines.set(mailbox, to: node.now + Self.gracePeriod)
        pending.retry(at: node.now + Self.gracePeriod, &node)
    }

    mutating func deadlineReached(
        _ inbox: inout Inbox, _ pending: inout PendingOperations, _ node: inout MessageProtocol.Context
    ) {
        while let mailbox = deadlines.popDue(node.now) {
            if inbox.takeReport(of: mailbox) { node.reply(mailbox, to: receiver) }
        }
        if let next = deadlines.next { pending.retry(at: next, &node) }
    }
}
