import CQUIC

/// The reason why the transport can't start, a dial has failed, or a connection was lost.
package enum QUICError: Error, Hashable, CustomStringConvertible {
    case unavailable(String)
    case certificateNotCreated
    case wrongCertificate
    case timedOut
    case closedByPeer
    case reset
    case failed
    case stopped

    /// Returns nil for a connection that hasn't ended.
    init?(_ phase: quic_phase) {
        switch phase {
        case .QUIC_PHASE_HANDSHAKE, .QUIC_PHASE_ESTABLISHED: return nil
        case .QUIC_PHASE_CLOSED_BY_PEER: self = .closedByPeer
        case .QUIC_PHASE_RESET: self = .reset
        case .QUIC_PHASE_TIMED_OUT: self = .timedOut
        case .QUIC_PHASE_WRONG_CERTIFICATE: self = .wrongCertificate
        case .QUIC_PHASE_CLOSED, .QUIC_PHASE_NEEDS_RETRY, .QUIC_PHASE_FAILED: self = .failed
        }
    }

    package var description: String {
        switch self {
        case .unavailable(let reason): "QUIC is unavailable: \(reason)"
        case .certificateNotCreated:
            "GnuTLS can't create a P-256 certificate for QUIC. Check its system-wide configuration, or disable QUIC."
        case .wrongCertificate: "the peer's QUIC certificate doesn't match its node record, which may be outdated"
        case .timedOut: "the QUIC connection timed out"
        case .closedByPeer: "the peer refused or closed the QUIC connection"
        case .reset: "the peer reset the QUIC connection"
        case .failed: "the QUIC connection violated the protocol or a resource limit"
        case .stopped: "the QUIC transport has stopped"
        }
    }
}
