public import StarlingDevP2P
public import StarlingMessaging

/// A subscription to a topic, and the sequence of its messages from other nodes.
///
/// A slow subscriber doesn't slow the others. It misses messages instead, which `ReceivedMessage.dropped` and `events` report.
/// If 16 MiB of messages are unread, the oldest are dropped.
public struct P2PTopic<Value: P2PMessage>: AsyncSequence, Sendable {
    let node: P2PNode
    let topic: Topic
    let reader: TopicReader = .init()

    /// Returns an iterator over the topic's unread messages.
    public func makeAsyncIterator() -> MessageStream<Value> { MessageStream(node: node, source: .topic(self)) }

    /// The events `joined`, `neighbourUp`, `neighbourDown` and `lagged`, since the subscription began.
    public var events: TopicEvents { TopicEvents(node: node, topic: topic) }

    /// The connected peers that subscribe to the topic.
    public var neighbours: [RemotePeer] {
        get async throws(MessageError) {
            try await node.perform(.topic(.neighbours(topic))).peers.map { RemotePeer($0, of: node) }
        }
    }

    /// Publishes a message, and waits for up to a minute while no neighbour keeps up.
    public func publish(_ message: Value) async throws(MessageError) {
        try await publish(message, timeout: .seconds(60))
    }

    /// Publishes a message. Each connected subscriber receives it, or learns that it has lagged.
    ///
    /// The call waits while no neighbour keeps up with this node's messages. It doesn't wait for a first neighbour.
    ///
    /// - Throws: `backpressure` if the wait exceeds `timeout`.
    public func publish(_ message: Value, timeout: Duration) async throws(MessageError) {
        try await node.perform(.topic(.publish(EncodedValue(message), on: topic, timeout: timeout.clampedTimeout)))
    }

    /// Waits until every neighbour has received the published messages, has lagged or has left.
    ///
    /// - Throws: `backpressure` if the wait exceeds `timeout`.
    public func flush(timeout: Duration = .seconds(60)) async throws(MessageError) {
        try await node.perform(.topic(.flush(topic, timeout: timeout.clampedTimeout)))
    }

    /// Ends the subscription and its sequences, and discards unread messages. It first waits for the neighbours to receive the
    /// published messages, as `P2PNode.stop` does.
    public func unsubscribe() async {
        // In its own task, so that a cancelled task can unsubscribe too.
        await Task {
            await node.delivery.run(on: topic, of: node)
            reader.close()
            _ = try? await node.perform(.topic(.unsubscribe(topic)))
        }.value
    }

    func nextMessage() async -> ReceivedMessage<Value>? {
        var missed = 0
        while let message = await reader.next(on: topic, of: node) {
            missed += message.dropped
            if let value = try? message.value.decode(as: Value.self) {
                return ReceivedMessage(
                    value: value, peer: RemotePeer(message.sender.peer, of: node), dropped: missed,
                    author: message.sender.author)
            }
            missed += 1
        }
        return nil
    }
}

/// The events of a topic. The sequence ends with the subscription, or when the task is cancelled.
///
/// If several tasks iterate over it, each event goes to one of them.
public struct TopicEvents: AsyncSequence, AsyncIteratorProtocol, Sendable {
    let node: P2PNode
    let topic: Topic

    /// Returns the sequence itself, because the node holds all of its state.
    public func makeAsyncIterator() -> Self { self }

    /// Waits for the next event.
    public func next() async -> TopicEvent? {
        guard case .event(let event) = try? await node.perform(.topic(.nextEvent(topic))).topic else { return nil }
        return event
    }
}
