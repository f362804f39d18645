package import StarlingDevP2P

/// The subprotocol messages that a probe exchanges with a peer after Hello. Sans-IO: `PeerProbe` has the connection.
package protocol ProbeSession: Sendable {
    /// The reason with which to disconnect; nil while the session awaits a message.
    var ending: DisconnectReason? { get }

    /// Starts the session, in which the peer sends the first message.
    ///
    /// - Parameter shared: the indices of the negotiated capabilities.
    mutating func opened(with peer: Peer, shared: [Int])

    /// Handles a message, and returns the messages to send.
    mutating func received(capability: Int, id: UInt8, _ payload: [UInt8]) -> [OutboundMessage]
}
