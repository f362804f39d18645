package import StarlingDevP2P
package import StarlingPrimitives

/// An operation on a `MessageProtocol`. `P2PNode` and the simulator create these; its content is not public API.
public struct MessageCommand: Sendable {
    package enum Operation: Sendable {
        /// Completes with the peer once it has opened the protocol.
        case awaitPeer(NodeID, timeout: Duration)
        case listPeers
        case disconnect(Peer)
        case send(PreparedMessage, to: Peer, timeout: Duration)
        case request(PreparedMessage, to: Peer, timeout: Duration)
        /// Completes with the next one-way message of a type.
        case receive(MessageName)
        /// Completes when the peer has accepted the stream.
        case openStream(PreparedMessage, to: Peer, timeout: Duration)
        /// Completes with the next stream whose header has this type.
        case acceptStream(MessageName)
        /// Keeps streams with this type of header waiting for `acceptStream`, instead of refusing them.
        case serveStreams(MessageName)
        case stream(StreamHandle, StreamOperation, timeout: Duration? = nil)
        /// Reports the result of the handler whose number is this command's ticket. It has no reply.
        case handlerFinished(HandlerResult)
        case topic(TopicOperation)
        /// Refuses further messages, and completes when each peer has received the earlier ones or has left. It then fails
        /// with `disconnected` if one that has left may lack some.
        case drain
        /// Fails the pending operation that has this command's ticket.
        case cancel
    }

    package typealias Reply = ReplyTo<Result<Outcome, MessageError>>

    /// The result of an operation. Each operation sets only the properties that apply to it.
    package struct Outcome: Sendable {
        package var peers: [Peer] = []
        package var value: EncodedValue = .init(values: [], shape: [])
        package var stream: StreamHandle?
        package var chunks: [[UInt8]] = []
        /// The number of messages that the mailbox dropped before this one.
        package var dropped: Int = 0
        package var topic: TopicOutcome?
    }

    /// Identifies the operation among the node's pending ones. It is also a request's ID on the wire.
    let ticket: UInt64
    let operation: Operation
    let reply: Reply

    package init(_ operation: Operation, ticket: UInt64, reply: Reply) {
        (self.operation, self.ticket, self.reply) = (operation, ticket, reply)
    }

    package init(finished number: UInt64, _ result: HandlerResult) {
        self.init(.handlerFinished(result), ticket: number, reply: ReplyTo { _ in })
    }
}
