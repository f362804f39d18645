/// The reply to a command, ready to be delivered. The driver calls it on the node's home loop.
public struct Reply: Sendable {
    private let deliver: @Sendable () -> Void

    /// Wraps the closure that delivers the reply. It runs on the node's home loop, so it must not block.
    public init(_ deliver: @escaping @Sendable () -> Void) { self.deliver = deliver }

    /// Delivers the reply.
    public func callAsFunction() { deliver() }
}

/// The destination of a command's reply. Include it in the command, and reply exactly once.
public struct ReplyTo<Answer: Sendable>: Sendable {
    private let deliver: @Sendable (Answer) -> Void

    /// - Parameter deliver: called on the node's home loop, so it must not block.
    public init(_ deliver: @escaping @Sendable (Answer) -> Void) { self.deliver = deliver }

    /// Returns the reply with this answer.
    public func reply(_ answer: Answer) -> Reply {
        let deliver = deliver
        return Reply { deliver(answer) }
    }
}
