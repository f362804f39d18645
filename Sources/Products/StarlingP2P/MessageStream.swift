public import StarlingMessaging

/// A message from a peer or a topic.
public struct ReceivedMessage<Value: P2PMessage>: Sendable {
    /// The decoded message.
    public let value: Value
    /// The sender. For a topic it is the peer that forwarded the message, which need not be the author.
    public let peer: RemotePeer
    /// The number of messages lost since the previous one, because they couldn't be decoded or went unread for too long.
    public let dropped: Int
}

/// The received messages of one type or topic. The sequence ends when the node stops or the task is cancelled.
///
/// If several tasks iterate over it, each message goes to one of them.
public struct MessageStream<Value: P2PMessage>: AsyncSequence, AsyncIteratorProtocol, Sendable {
    let node: P2PNode
    let mailbox: Mailbox

    /// Returns the stream itself, because the node holds all of its state.
    public func makeAsyncIterator() -> Self { self }

    /// Waits for the next message.
    public func next() async -> ReceivedMessage<Value>? {
        var dropped: Int = 0
        while let outcome = try? await node.perform(.receive(mailbox)), let peer = outcome.peers.first {
            dropped += outcome.dropped
            if let value = try? MessageCoding.decode(Value.self, from: outcome.payload) {
                return ReceivedMessage(value: value, peer: RemotePeer(peer, of: node), dropped: dropped)
            }
            dropped += 1
        }
        return nil
    }
}
