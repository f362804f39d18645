import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The admission state of one connection, from Hello until it is refused or closed.
struct Applicant: Sendable {
    enum State: Equatable, Sendable {
        /// The decision waits for the peer's credential, or for the stake of its account.
        case pending(until: Instant)
        case admitted(Sponsor?)
    }

    let peer: Peer
    var state: State
    /// Whether the peer shares `st.admit/1` and hasn't sent its Credential message yet.
    var isCredentialDue: Bool
    /// The peer's decoded credential, or the decoding error; nil if it has presented none.
    var credential: Result<Credential, CredentialError>?
    /// Whether the peer has admitted this node.
    var hasAdmittedUs: Bool = false
    /// Whether the peer has admitted this node, and keeps revocations.
    var wantsRevocations: Bool = false
    /// The index in this node's revocation list of the next one to send to the peer; nil if none remain.
    var nextRevocation: Int?

    init(_ peer: Peer, timeout: Duration, now: Instant) {
        self.peer = peer
        state = .pending(until: now + timeout)
        isCredentialDue = peer.shared.contains(AdmissionGate.name)
    }

    var isAdmitted: Bool { if case .admitted = state { true } else { false } }

    /// The peer's IP address; nil for a relayed session.
    var address: IPAddress? { peer.endpoint.ip.isUnspecified ? nil : peer.endpoint.ip }

    /// The account whose stake backs the peer.
    var account: Address? { if case .success(.voucher(let voucher))? = credential { voucher.account } else { nil } }
}
