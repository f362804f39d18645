public import StarlingMessaging
public import StarlingPrimitives

/// A message from a peer or a topic.
public struct ReceivedMessage<Value: P2PMessage>: Sendable {
    /// The decoded message.
    public let value: Value
    /// The sender. For a topic it is the peer that forwarded the message, which need not be the author.
    public let peer: RemotePeer
    /// The number of messages lost since the previous one, because they couldn't be decoded, went unread for too long, or
    /// didn't reach this node. For a topic it is an estimate, like `TopicEvent.count`.
    public let dropped: Int
    /// The node that signed the message; nil unless it is from a `signed` topic.
    public internal(set) var author: NodeID?
}

/// The received messages of one type or topic. The sequence ends when the node stops or the task is cancelled.
///
/// If several tasks iterate over it, each message goes to one of them.
public struct MessageStream<Value: P2PMessage>: AsyncSequence, AsyncIteratorProtocol, Sendable {
    enum Source {
        case mailbox(MessageName)
        case topic(P2PTopic<Value>)
    }

    let node: P2PNode
    let source: Source

    /// Returns the stream itself, because the node holds all of its state.
    public func makeAsyncIterator() -> Self { self }

    /// Waits for the next message.
    public func next() async -> ReceivedMessage<Value>? {
        switch source {
        case .mailbox(let mailbox): await next(in: mailbox)
        case .topic(let topic): await topic.nextMessage()
        }
    }

    private func next(in mailbox: MessageName) async -> ReceivedMessage<Value>? {
        var dropped = 0
        while let outcome = try? await node.perform(.receive(mailbox)), let peer = outcome.peers.first {
            dropped += outcome.dropped
            if let value = try? node.log.decode(outcome.value, as: Value.self) {
                return ReceivedMessage(value: value, peer: RemotePeer(peer, of: node), dropped: dropped)
            }
            dropped += 1
        }
        return nil
    }
}
