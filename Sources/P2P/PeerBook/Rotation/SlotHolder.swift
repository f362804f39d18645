import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The direction of a slot.
enum SlotKind: CaseIterable, Sendable {
    case inbound, dialed
}

/// A snapshot of a peer with a slot, as input to `Rotation`.
struct SlotHolder: Sendable {
    let connection: ConnectionID
    let id: NodeID
    let ip: IPAddress
    let kind: SlotKind
    /// When its session opened.
    let since: Instant
    /// Whether it is exempt from rotation. Trusted and static peers always are. If `PeerLimits.rotatesPeers` is false,
    /// so are all others except browser tabs.
    let isExempt: Bool
    /// Whether its gossip is dropped for its score.
    let isIgnored: Bool
    let usefulness: Usefulness
    /// Its recent contribution in this session.
    let sessionContribution: Contribution
    /// The greater of `sessionContribution` and, until the session is `PeerLimits.idleAge` old, its contribution in
    /// earlier sessions.
    let contribution: Contribution

    /// Whether its session has been open for `age` or longer.
    func isOpen(for age: Duration, now: Instant) -> Bool { now - since >= age }
}
