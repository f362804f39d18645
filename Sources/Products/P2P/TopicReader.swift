import Synchronization

/// Takes a subscription's messages from the node in batches, which saves thread hops.
final class TopicReader: Sendable {
    private struct State {
        var buffered: ArraySlice<TopicDelivery> = []
        /// The tasks that wait in the node. They wouldn't notice a buffered message.
        var waiting: Int = 0
        var isClosed: Bool = false
    }

    private let state: Mutex<State> = Mutex(State())

    func close() { state.withLock { $0 = State(waiting: $0.waiting, isClosed: true) } }

    func next(on topic: Topic, of node: P2PNode) async -> TopicDelivery? {
        guard !Task.isCancelled else { return nil }
        let (buffered, isAlone) = state.withLock { state in
            if state.buffered.isEmpty { state.waiting += 1 }
            return (state.buffered.popFirst(), state.waiting == 1 && !state.isClosed)
        }
        if let buffered { return buffered }
        var batch: [TopicDelivery] = []
        if case .messages(let taken) = try? await node.perform(.topic(.nextMessages(topic, limit: isAlone ? 128 : 1)))
            .topic
        {
            batch = taken
        }
        let rest: [TopicDelivery] = state.withLock { state in
            state.waiting -= 1
            guard state.waiting == 0 else { return Array(batch.dropFirst()) }
            if !state.isClosed { state.buffered += batch.dropFirst() }
            return []
        }
        // In its own task, because this one may be cancelled.
        if !rest.isEmpty { await Task { _ = try? await node.perform(.topic(.unread(rest, topic))) }.value }
        return batch.first
    }
}
