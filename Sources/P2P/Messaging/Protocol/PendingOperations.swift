import StarlingDevP2P
import StarlingSansIO

/// The local operations that haven't completed, with their deadlines.
struct PendingOperations: Sendable {
    typealias Context = CapabilityContext<MessageProtocol>

    /// No operation has this ticket. Its deadline resumes the queues that wait for a rate limit.
    static let retryTicket: UInt64 = 0

    private var commands: [UInt64: MessageCommand] = [:]
    private var deadlines: DeadlineHeap<UInt64> = DeadlineHeap()

    subscript(ticket: UInt64) -> MessageCommand.Operation? { commands[ticket]?.operation }

    /// The tickets of the operations that match, oldest first.
    ///
    /// - Complexity: O(n log n).
    func tickets(where matches: (MessageCommand.Operation) -> Bool) -> [UInt64] {
        commands.values.filter { matches($0.operation) }.map(\.ticket).sorted()
    }

    mutating func add(_ command: MessageCommand) { commands[command.ticket] = command }

    mutating func setDeadline(_ deadline: Instant?, of ticket: UInt64, _ node: inout Context) {
        deadlines.set(ticket, to: deadline)
        node.deadline = deadlines.next
    }

    mutating func retry(at moment: Instant, _ node: inout Context) {
        setDeadline(min(moment, deadlines[Self.retryTicket] ?? moment), of: Self.retryTicket, &node)
    }

    /// Returns the next operation whose deadline has passed. It stays pending.
    mutating func popDue(_ node: inout Context) -> UInt64? {
        defer { node.deadline = deadlines.next }
        return deadlines.popDue(node.now)
    }

    mutating func succeed(_ ticket: UInt64, _ outcome: MessageCommand.Outcome = .init(), _ node: inout Context) {
        complete(ticket, .success(outcome), &node)
    }

    mutating func fail(_ ticket: UInt64, _ error: MessageError, _ node: inout Context) {
        complete(ticket, .failure(error), &node)
    }

    private mutating func complete(
        _ ticket: UInt64, _ result: Result<MessageCommand.Outcome, MessageError>, _ node: inout Context
    ) {
        guard let command = commands.removeValue(forKey: ticket) else { return }
        setDeadline(nil, of: ticket, &node)
        node.reply(result, to: command.reply)
    }
}
