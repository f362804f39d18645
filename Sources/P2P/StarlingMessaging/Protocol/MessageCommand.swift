package import DevP2P
package import Primitives

/// An operation on a `MessageProtocol`. `P2PNode` and the simulator create these; its content is not public API.
public struct MessageCommand: Sendable {
    package enum Operation: Sendable {
        /// Completes with the peer once it has opened the protocol.
        case awaitPeer(NodeID, timeout: Duration)
        case listPeers
        case disconnect(Peer)
        case send(Envelope, to: Peer, timeout: Duration)
        case request(Envelope, to: Peer, timeout: Duration)
        /// Completes with the next message of a mailbox.
        case receive(Mailbox)
        case subscribe(Topic, validate: @Sendable ([UInt8]) -> Bool)
        case unsubscribe(Topic)
        case publish([UInt8], on: Topic)
        /// Fails the pending operation that has this command's ticket.
        case cancel
    }

    package typealias Reply = ReplyTo<Result<Outcome, MessageError>>

    /// The result of an operation. Each operation sets only the properties that apply to it.
    package struct Outcome: Sendable {
        package var peers: [Peer] = []
        package var payload: [UInt8] = []
        /// The number of messages that the mailbox dropped before this one.
        package var dropped: Int = 0
    }

    /// Identifies the operation among the node's pending ones. It is also a request's ID on the wire.
    let ticket: UInt64
    let operation: Operation
    let reply: Reply

    package init(_ operation: Operation, ticket: UInt64, reply: Reply) {
        (self.operation, self.ticket, self.reply) = (operation, ticket, reply)
    }
}

/// A queue of received messages.
package enum Mailbox: Hashable, Sendable {
    /// One-way messages with this type name.
    case messages(String)
    case topic(Topic)
}
