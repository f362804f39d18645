import DevP2P
import Primitives
import SansIO

/// The two kinds of slots, by who has dialed.
enum SlotKind: CaseIterable, Sendable {
    case inbound, dialed
}

/// A peer with a slot, as `Rotation` sees it at one moment.
struct SlotHolder: Sendable {
    let connection: ConnectionID
    let id: NodeID
    let ip: IPAddress
    let kind: SlotKind
    /// When its session opened.
    let since: Instant
    /// Trusted and static peers keep their slots.
    let isExempt: Bool
    /// Whether its gossip is dropped for its score.
    let isIgnored: Bool
    let usefulness: Usefulness
    /// What it has contributed lately in this session.
    let sessionContribution: Contribution
    /// The same, or what it contributed in earlier sessions if that is more and this one is younger than
    /// `PeerLimits.idleAge`.
    let contribution: Contribution

    /// Whether its session has been open for `age` or longer.
    func isOpen(for age: Duration, now: Instant) -> Bool { now - since >= age }
}
