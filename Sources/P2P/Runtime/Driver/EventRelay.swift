/// The receiver of one host's events, which then bypass the node's event stream.
struct EventRelay {
    let receive: (any Sendable) -> Void
    /// Receives the number of messages that one of the host's topics has missed.
    let lagged: (UInt64) -> Void

    init<Event: Sendable>(_ receiver: @escaping (Event) -> Void, lagged: @escaping (UInt64) -> Void = { _ in }) {
        receive = { if let event = $0 as? Event { receiver(event) } }
        self.lagged = lagged
    }
}
