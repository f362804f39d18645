/// Why a node ends a session: the reason in a Disconnect message (rlpx.md, "Disconnect (0x01)").
public enum DisconnectReason: UInt8, Hashable, Sendable, CaseIterable {
    /// A deliberate disconnect that implies no fault, for example because the application removed the peer.
    case requested = 0x00
    /// The TCP connection or the transport failed.
    case networkError = 0x01
    /// The peer violated the protocol, for example with a malformed message or invalid RLP.
    case protocolBreach = 0x02
    /// The peer has nothing to offer, for example because it shares no capability or is on another chain.
    case uselessPeer = 0x03
    /// The sender has no free peer slot.
    case tooManyPeers = 0x04
    /// The two nodes already have another connection.
    case alreadyConnected = 0x05
    /// The sender doesn't support the peer's version of the base (`p2p`) protocol.
    case incompatibleVersion = 0x06
    /// The peer presented a null or invalid node key.
    case invalidIdentity = 0x07
    /// The sender is shutting down.
    case quitting = 0x08
    /// The peer's key differs from the one that was dialed, or from the one in the RLPx handshake.
    case unexpectedIdentity = 0x09
    /// The peer has the sender's own key: the node dialed itself.
    case connectedToSelf = 0x0a
    /// The sender received nothing from the peer, not even a Pong, within its read timeout.
    case timeout = 0x0b
    /// A reason specific to a capability, such as a violation of the rules of `eth`.
    case subprotocolError = 0x10
}

extension DisconnectReason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .requested: "disconnect requested"
        case .networkError: "network error"
        case .protocolBreach: "breach of protocol"
        case .uselessPeer: "useless peer"
        case .tooManyPeers: "too many peers"
        case .alreadyConnected: "already connected"
        case .incompatibleVersion: "incompatible p2p protocol version"
        case .invalidIdentity: "invalid node identity"
        case .quitting: "client quitting"
        case .unexpectedIdentity: "unexpected identity"
        case .connectedToSelf: "connected to self"
        case .timeout: "read timeout"
        case .subprotocolError: "subprotocol error"
        }
    }
}
