import StarlingDevP2P
public import StarlingPrimitives
import StarlingSansIO

extension PeerEvent {
    /// The cases of `PeerEvent` without their associated values. The raw values are stable.
    public enum Kind: String, CaseIterable, Hashable, Sendable {
        /// Decisions about dial candidates, dials and pending inbound connections.
        case candidateAdded, candidateRefused, candidateDropped, dialing, dialFailed, backedOff, inboundRefused, evicted
        /// Decisions about handshakes, sessions and penalties.
        case handshakeEnded, refused, connected, sessionRefused, disconnected, offence, ignored, spared, banned
        /// A subnet was closed to new nodes. The raw value differs from the case name.
        case subnetClosed = "rangeClosed"
        /// A node's offences were cleared, or a peer was disconnected to free its slot.
        case pardoned, rotated
    }

    /// The kind of decision.
    public var kind: Kind { fields.kind }

    /// The node; nil if its identity isn't known.
    public var node: NodeID? { fields.node }

    /// The endpoint of a dial or a connection that isn't a peer; nil for other decisions.
    public var endpoint: Endpoint? { fields.endpoint }

    /// A human-readable reason.
    public var reason: String { fields.reason }

    /// A machine-readable reason, for metrics. Labels are stable even if the wording of `reason` changes, and come from
    /// a fixed set that peers can't extend.
    public var label: String {
        switch self {
        case .candidateRefused(_, let why): why.rawValue
        case .candidateDropped(_, .givenUp): "givenUp"
        case .candidateDropped(_, .pushedOut): "pushedOut"
        case .candidateDropped(_, .removed): "removed"
        case .dialing(_, _, let why): why.rawValue
        case .backedOff(_, let why, _): why.rawValue
        case .inboundRefused(_, let why), .evicted(_, _, let why): why.rawValue
        case .handshakeEnded(_, _, _, let cause), .disconnected(_, let cause): cause.label
        case .refused(_, let why): why.rawValue
        case .connected(_, let isInbound): isInbound ? "inbound" : "outbound"
        case .sessionRefused(_, let label, _): label
        case .offence(_, let offence, _): offence.rawValue
        case .candidateAdded: "found"
        case .dialFailed: "unreachable"
        case .spared(_, let rule, _): rule.rawValue
        case .ignored, .banned, .subnetClosed: "score"
        case .pardoned: "operator"
        case .rotated: "room"
        }
    }

    /// The score after the decision; nil if it has none.
    public var score: Int? {
        switch self {
        case .offence(_, _, let score), .ignored(_, let score), .spared(_, _, let score), .subnetClosed(_, let score):
            score
        case .pardoned: 0
        default: nil
        }
    }

    private struct Fields {
        let kind: Kind
        var node: NodeID?
        var endpoint: Endpoint?
        var reason: String
    }

    private var fields: Fields {
        switch self {
        case .candidateAdded(let id): Fields(kind: .candidateAdded, node: id, reason: "added as a dial candidate")
        case .candidateRefused(let id, let why): Fields(kind: .candidateRefused, node: id, reason: "\(why)")
        case .candidateDropped(let id, let why): Fields(kind: .candidateDropped, node: id, reason: "\(why)")
        case .dialing(let id, let endpoint, let why):
            Fields(kind: .dialing, node: id, endpoint: endpoint, reason: "\(why)")
        case .dialFailed(let endpoint, let id):
            Fields(kind: .dialFailed, node: id, endpoint: endpoint, reason: "\(DialFailure.unreachable)")
        case .backedOff(let id, let why, _): Fields(kind: .backedOff, node: id, reason: "\(why)")
        case .inboundRefused(let endpoint, let why):
            Fields(kind: .inboundRefused, endpoint: endpoint, reason: "\(why)")
        case .evicted(let endpoint, let id, let why):
            Fields(kind: .evicted, node: id, endpoint: endpoint, reason: "replaced by a new peer: \(why)")
        case .handshakeEnded(let endpoint, let id, _, let cause):
            Fields(kind: .handshakeEnded, node: id, endpoint: endpoint, reason: "\(cause)")
        case .refused(let id, let why): Fields(kind: .refused, node: id, reason: "\(why)")
        case .connected(let id, let isInbound):
            Fields(kind: .connected, node: id, reason: isInbound ? "inbound connection" : "outbound connection")
        case .sessionRefused(let id, _, let why): Fields(kind: .sessionRefused, node: id, reason: why)
        case .disconnected(let id, let cause): Fields(kind: .disconnected, node: id, reason: "\(cause)")
        case .offence(let id, let offence, _): Fields(kind: .offence, node: id, reason: offence.words)
        case .ignored(let id, _):
            Fields(kind: .ignored, node: id, reason: "its gossip is ignored until its score recovers")
        case .spared(let id, let rule, _):
            Fields(
                kind: .spared, node: id,
                reason: "kept connected: the rule '\(rule.words)' has reached its removal quota")
        case .banned(let id, let offence, let until):
            Fields(kind: .banned, node: id, reason: "\(offence.words), until Unix time \(until.unixSeconds)")
        case .subnetClosed(let subnet, _):
            Fields(
                kind: .subnetClosed, reason: "new nodes from \(subnet) are refused because of offences from that subnet"
            )
        case .pardoned(let id, let score):
            Fields(kind: .pardoned, node: id, reason: "the operator added or unbanned it; its score was \(score)")
        case .rotated(let id): Fields(kind: .rotated, node: id, reason: "rotated out to free its slot")
        }
    }
}

extension PeerEvent: CustomStringConvertible {
    /// A log line, for example `evicted 10.0.0.1:5000: replaced by a new peer: too many pending handshakes`.
    public var description: String {
        let fields = fields
        var text = fields.kind.words
        if let node = fields.node { text += " \(node)" }
        if let endpoint = fields.endpoint { text += " \(endpoint)" }
        text += ": \(fields.reason)"
        if let score { text += ", score \(score)" }
        return text
    }
}

extension CloseCause {
    fileprivate var label: String {
        switch self {
        case .remote(let reason?): "remote: \(reason)"
        case .remote(nil): "remote: invalid reason"
        case .local(let reason): "local: \(reason)"
        case .network: "network"
        case .timeout(let phase): "timeout: \(phase.rawValue)"
        case .outputOverflow: "outputOverflow"
        case .protocolError(let error): "protocol: \(error.offence?.rawValue ?? "wrongMAC")"
        }
    }
}
