import StarlingNodeCore
import Synchronization

/// Sends a node's events to any number of streams. A slow subscriber loses the oldest events.
final class EventFeed: Sendable {
    private struct Subscriber {
        let deliver: @Sendable (NodeEvent) -> Void
        let finish: @Sendable () -> Void
    }

    private struct State {
        var nextID = 0
        var subscribers: [Int: Subscriber] = [:]
        var isFinished = false
    }

    private let state = Mutex(State())

    /// Returns a stream of the non-nil results of `select` for all subsequent events.
    func stream<Element: Sendable>(
        buffering count: Int, _ select: @escaping @Sendable (NodeEvent) -> Element?
    ) -> AsyncStream<Element> {
        let (stream, continuation) = AsyncStream.makeStream(of: Element.self, bufferingPolicy: .bufferingNewest(count))
        let subscriber = Subscriber(
            deliver: { event in if let element = select(event) { continuation.yield(element) } },
            finish: { continuation.finish() })
        let id: Int? = state.withLock { state in
            guard !state.isFinished else { return nil }
            state.nextID += 1
            state.subscribers[state.nextID] = subscriber
            return state.nextID
        }
        guard let id else {
            continuation.finish()
            return stream
        }
        continuation.onTermination = { [weak self] _ in self?.remove(id) }
        return stream
    }

    func emit(_ event: NodeEvent) {
        state.withLock { state in
            for subscriber in state.subscribers.values { subscriber.deliver(event) }
        }
    }

    /// Ends all streams, including those created later.
    func finish() {
        let subscribers = state.withLock { state in
            state.isFinished = true
            defer { state.subscribers = [:] }
            return state.subscribers
        }
        for subscriber in subscribers.values { subscriber.finish() }
    }

    private func remove(_ id: Int) { state.withLock { $0.subscribers[id] = nil } }
}
