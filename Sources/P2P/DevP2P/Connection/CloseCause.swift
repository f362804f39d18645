/// Why a connection ended, and which side ended it.
public enum CloseCause: Hashable, Sendable {
    /// The peer sent a Disconnect; nil for an unknown reason.
    case remote(DisconnectReason?)
    /// This node ended it, and sent a Disconnect if it could.
    case local(DisconnectReason)
    /// The peer closed the TCP connection, or TCP failed, without a Disconnect.
    case network
    /// The peer was silent, or read nothing, for too long.
    case timeout(Phase)
    /// The peer reads too slowly: its output queue exceeded `ConnectionLimits.maxOutputBytes`.
    case outputOverflow
    /// The peer broke the rules of the transport or of the base protocol.
    case protocolError(ConnectionError)

    /// The event that the connection was waiting for. The durations are those of `ConnectionLimits.standard`.
    public enum Phase: String, Hashable, Sendable {
        /// The key exchange: 5 s.
        case handshake
        /// The peer's Hello: 10 s.
        case hello
        /// Any frame: 30 s.
        case idle
        /// The peer reading what it is sent: 20 s.
        case write
    }
}

extension CloseCause: CustomStringConvertible {
    /// Who closed the connection and why, for example `closed by the peer: too many peers`.
    public var description: String {
        switch self {
        case .remote(let reason?): "closed by the peer: \(reason)"
        case .remote(nil): "closed by the peer: invalid disconnect reason"
        case .local(let reason): "closed by this node: \(reason)"
        case .network: "network: connection closed"
        case .timeout(let phase): "timeout: \(phase)"
        case .outputOverflow: "network: peer reads too slowly"
        case .protocolError(let error): "protocol error: \(error)"
        }
    }

    /// The peer's offence; nil if nobody is at fault, or if this node decided to end the connection.
    public var offence: Offence? {
        switch self {
        case .remote, .local, .network: nil
        case .timeout(.handshake), .timeout(.hello): .handshakeTimeout
        case .timeout(.idle), .timeout(.write): .connectionTimeout
        case .outputOverflow: .slowReader
        case .protocolError(let error): error.offence
        }
    }
}

extension CloseCause.Phase: CustomStringConvertible {
    public var description: String {
        switch self {
        case .handshake: "no key exchange"
        case .hello: "no hello"
        case .idle: "peer was silent"
        case .write: "peer stopped reading"
        }
    }
}
