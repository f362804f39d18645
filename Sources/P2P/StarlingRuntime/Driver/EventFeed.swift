import NodeCore
import Synchronization

/// Sends a node's events to any number of streams. A slow reader loses the oldest events.
final class EventFeed: Sendable {
    private struct Reader {
        let take: @Sendable (NodeEvent) -> Void
        let finish: @Sendable () -> Void
    }

    private struct State {
        var nextID = 0
        var readers: [Int: Reader] = [:]
        var isFinished = false
    }

    private let state = Mutex(State())

    /// A stream of what `select` finds in the events from now on.
    func stream<Element: Sendable>(
        buffering count: Int, _ select: @escaping @Sendable (NodeEvent) -> Element?
    ) -> AsyncStream<Element> {
        let (stream, continuation) = AsyncStream.makeStream(of: Element.self, bufferingPolicy: .bufferingNewest(count))
        let reader = Reader(
            take: { event in if let element = select(event) { continuation.yield(element) } },
            finish: { continuation.finish() })
        let id: Int? = state.withLock { state in
            guard !state.isFinished else { return nil }
            state.nextID += 1
            state.readers[state.nextID] = reader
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
            for reader in state.readers.values { reader.take(event) }
        }
    }

    /// Ends all streams, including those created later.
    func finish() {
        let readers = state.withLock { state in
            state.isFinished = true
            defer { state.readers = [:] }
            return state.readers
        }
        for reader in readers.values { reader.finish() }
    }

    private func remove(_ id: Int) { state.withLock { $0.readers[id] = nil } }
}
