import DevP2P
public import StarlingMessaging

/// A subscription to a topic, and the sequence of its messages from other nodes.
///
/// A topic can't slow its publishers down. If 16 MiB of messages are unread, the oldest are dropped, and
/// `ReceivedMessage.dropped` reports how many.
public struct P2PTopic<Value: P2PMessage>: AsyncSequence, Sendable {
    let node: P2PNode
    let topic: Topic

    /// Returns an iterator over the topic's unread messages.
    public func makeAsyncIterator() -> MessageStream<Value> { MessageStream(node: node, mailbox: .topic(topic)) }

    /// Publishes a message to the nodes that currently subscribe to the topic. Delivery is best effort.
    ///
    /// The call waits if the node publishes more than 2 MiB or 256 messages per second.
    public func publish(_ message: Value) async throws(MessageError) {
        try await node.perform(.publish(Envelope.payload(of: message), on: topic))
    }

    /// Ends the subscription and the sequence, and discards unread messages.
    public func unsubscribe() async { _ = try? await node.perform(.unsubscribe(topic)) }
}
