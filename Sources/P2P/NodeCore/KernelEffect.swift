package import StarlingDevP2P
package import StarlingNAT
package import StarlingNodeLists
package import StarlingPrimitives

/// An action that the kernel requests from its driver, which performs effects in order. The runtime, the simulator and the
/// recorder switch over it exhaustively.
package enum KernelEffect: Sendable {
    /// Send a discovery packet from the node's UDP socket.
    case sendDatagram([UInt8], to: Endpoint)
    /// Open a TCP connection and start the RLPx handshake with the node that has this key. Respond with `connection`
    /// inputs, or with `dialFailed`.
    case dial(ConnectionID, to: Endpoint, PublicKey)
    /// Send capability messages on a connection, in order.
    case send(ConnectionID, [OutboundMessage])
    /// Close a connection. If the key exchange is complete, first send a Disconnect message with this reason.
    case disconnect(ConnectionID, DisconnectReason)
    /// Call `PeerConnection.demandAnswer`: the peer may have lost the connection.
    case demandAnswer(ConnectionID)
    /// Stop reading from the peer until `resume`, because it sends requests faster than they are answered. Messages
    /// that are already on their way still arrive.
    case pause(ConnectionID)
    /// Resume reading from the peer after `pause`.
    case resume(ConnectionID)
    /// Look up the addresses of a host name. Respond with `NodeInput.resolved`, even after a long time.
    case resolve(NameLookup)
    /// Look up the TXT records at a domain name. Respond with `NodeInput.textsResolved`.
    case resolveTexts(TextLookup)
    /// Send a datagram to `LocalSearch.group` on the local network. Emitted only if `PeerSourceOptions.localNetwork` is
    /// set.
    case sendMulticast([UInt8])
    /// Run the job on a worker thread, then respond with `NodeInput.jobCompleted`.
    case run(JobID, Job)
    /// Invoke this callback, which delivers the reply to a command.
    case reply(Reply)
    /// Deliver an event to the application.
    case event(NodeEvent)
    /// Notify the application that a topic has lagged, or that a request for it has failed.
    case topicEvent(TopicEvent, owner: CapabilityName)
    /// Open the connection of a hole punch or a dial-back.
    case reach(ReachOrder)
    /// Perform I/O for the node's `SocketProtocol`.
    indirect case socket(SocketEffect)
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
