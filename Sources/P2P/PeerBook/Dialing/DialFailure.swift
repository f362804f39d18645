import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The reason that a dial or connection ended, which determines the backoff before the next dial.
public enum DialFailure: String, CaseIterable, Hashable, Sendable {
    /// TCP was refused or timed out.
    case unreachable
    /// The key exchange or Hello failed.
    case badHandshake
    /// The node has no free slot.
    case tooManyPeers
    /// Both nodes dialed simultaneously, and the other connection was kept.
    case alreadyConnected
    /// No shared capability, or another network. That won't change soon.
    case useless
    /// A node with a different identity responded at the address.
    case wrongIdentity
    /// The session ended without a fault on either side.
    case closed
    /// The node has reported a breach of protocol by this node.
    case accused
    /// This node ended it because of an offence.
    case misbehaved

    /// Classifies the end of a connection.
    ///
    /// - Parameter wasReady: whether its session was open.
    init(_ cause: CloseCause, wasReady: Bool) {
        switch cause {
        case .remote(let reason): self = Self.remote(reason, wasReady: wasReady)
        case .local(let reason): self = Self.local(reason)
        case .network: self = wasReady ? .closed : .badHandshake
        case .outputOverflow: self = .closed
        case .timeout(let phase): self = phase == .idle || phase == .write ? .closed : .badHandshake
        case .protocolError(let error):
            switch error.offence {
            case nil: self = wasReady ? .closed : .badHandshake
            case .badHandshake?: self = .badHandshake
            default: self = .misbehaved
            }
        }
    }

    private static func remote(_ reason: DisconnectReason?, wasReady: Bool) -> Self {
        switch reason {
        case .tooManyPeers: .tooManyPeers
        case .alreadyConnected: .alreadyConnected
        // go-ethereum also rotates peers with this reason: after a session it doesn't mean another chain.
        case .uselessPeer: wasReady ? .closed : .useless
        case .incompatibleVersion: .useless
        case .invalidIdentity, .unexpectedIdentity, .connectedToSelf: .wrongIdentity
        case .protocolBreach, .subprotocolError: .accused
        case .requested, .networkError, .quitting, .timeout, nil: .closed
        }
    }

    private static func local(_ reason: DisconnectReason) -> Self {
        switch reason {
        case .protocolBreach, .subprotocolError: .misbehaved
        case .uselessPeer, .incompatibleVersion: .useless
        case .unexpectedIdentity, .invalidIdentity, .connectedToSelf: .wrongIdentity
        case .alreadyConnected: .alreadyConnected
        case .tooManyPeers, .requested, .networkError, .quitting, .timeout: .closed
        }
    }

    /// Whether an outage of this node's own network could cause it.
    var mayBeLocalOutage: Bool { self == .unreachable || self == .badHandshake || self == .closed }

    /// Whether the next dial may well succeed.
    var isTransient: Bool { mayBeLocalOutage || self == .tooManyPeers }

    /// The longest delay before a static node is dialed again.
    ///
    /// It is 5 s after a failure that a restart or the other node's inbound throttle (see `delay`) can explain. A
    /// throttled dial doesn't extend the throttle, and Starling exempts its static and trusted nodes from it, so an
    /// early dial can only help. After a minute of such failures it is 35 s, unless the dials fail immediately and so
    /// occupy no dial slot, or this node has only static peers, like a validator behind sentries.
    func staticDelay(after link: ConnectionTable.Link, _ failures: Int, _ limits: PeerLimits, now: Instant) -> Duration
    {
        let isEager = failures <= PeerLimits.quickRedials || limits.maxPeers == 0
        let isSoon =
            switch self {
            case .unreachable: isEager || now - link.opened < .seconds(2)
            case .closed: isEager || link.isReady(for: limits.inboundThrottle, now: now)
            case .badHandshake, .tooManyPeers, .alreadyConnected: isEager
            case .useless, .wrongIdentity, .accused, .misbehaved: false
            }
        return isSoon || link.endpoint.ip.isLAN ? .seconds(5) : .seconds(35)
    }

    /// The initial backoff and its maximum.
    ///
    /// On the internet no backoff is below 35 s: nodes refuse a second connection from an address within 30 s, and
    /// go-ethereum's dial history adds 5 s. Local addresses are exempt from that throttle, and a local network of a few
    /// nodes should heal within seconds.
    func delay(isLAN: Bool) -> (first: Duration, limit: Duration) {
        switch self {
        case .unreachable: isLAN ? (.seconds(1), .seconds(30)) : (.seconds(35), .seconds(3600))
        case .badHandshake: isLAN ? (.seconds(2), .seconds(60)) : (.seconds(60), .seconds(3600))
        case .tooManyPeers: isLAN ? (.seconds(2), .seconds(60)) : (.seconds(60), .seconds(600))
        case .alreadyConnected: isLAN ? (.milliseconds(500), .seconds(10)) : (.seconds(35), .seconds(120))
        case .useless: isLAN ? (.seconds(60), .seconds(3600)) : (.seconds(900), .seconds(21_600))
        case .wrongIdentity: isLAN ? (.seconds(30), .seconds(3600)) : (.seconds(3600), .seconds(21_600))
        case .closed: isLAN ? (.seconds(1), .seconds(30)) : (.seconds(35), .seconds(600))
        case .accused, .misbehaved: isLAN ? (.seconds(30), .seconds(3600)) : (.seconds(300), .seconds(21_600))
        }
    }
}
