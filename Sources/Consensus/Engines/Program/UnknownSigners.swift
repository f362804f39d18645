import StarlingConsensusAPI
import StarlingDevP2P
import StarlingSansIO

/// Bounds the signature checks for messages from unknown signers, who may have become validators in a block that this
/// node lacks.
struct UnknownSigners: Sendable {
    private static let capacity: Int = 4_096

    private var checked: RecentSet<TopicMessageID> = .init(capacity: Self.capacity)
    private(set) var checks: UselessChecks = .init()

    func contains(_ message: TopicMessage) -> Bool { checked.contains(message.id) }

    mutating func insert(_ message: TopicMessage, now: Instant) {
        checked.insert(message.id, now: now)
        checks.note(message.peer.connection, now: now)
    }

    /// Forgets the checked messages and resets the quotas. An honest peer may have used up its quota by relaying for a
    /// validator that is now known.
    mutating func signersChanged() { self = Self() }
}
