package import DevP2P
package import NodeLists
package import Primitives
package import Reach
package import StarlingSockets

/// An action that the kernel requests from its driver. The runtime, the simulator and the recorder switch over it exhaustively.
///
/// `NodeEffect` is its public form, and documents the cases that both have.
package enum KernelEffect: Sendable {
    case sendDatagram([UInt8], to: Endpoint)
    case dial(ConnectionID, to: Endpoint, PublicKey)
    case send(ConnectionID, [OutboundMessage])
    case disconnect(ConnectionID, DisconnectReason)
    case demandAnswer(ConnectionID)
    case pause(ConnectionID)
    case resume(ConnectionID)
    case resolve(NameLookup)
    case resolveTexts(TextLookup)
    case sendMulticast([UInt8])
    case run(JobID, Job)
    case reply(Reply)
    case event(NodeEvent)
    /// Report an event for which `NodeEvent` has no case of its own.
    case notice(KernelNotice)
    /// Open the connection of a hole punch or a dial-back.
    case reach(ReachOrder)
    /// Perform I/O for the node's `SocketProtocol`.
    indirect case socket(SocketEffect)
}

/// An event of a built-in component, for the operator.
package enum KernelNotice: Sendable {
    case reach(ReachEvent)
    case admission(String)
    /// A topic has lagged, or a request for it has failed.
    case topic(TopicEvent, owner: CapabilityName)
    /// Stored peers, node lists or revocations can't be read or written.
    case storageFailed(String)
}

extension [KernelEffect] {
    /// Adds a message to the last effect if that sends to the same connection.
    mutating func appendSend(_ message: OutboundMessage, to id: ConnectionID) {
        if case .send(let last, var messages) = self.last, last == id {
            removeLast()
            messages.append(message)
            append(.send(id, messages))
        } else {
            append(.send(id, [message]))
        }
    }
}
