import ConsensusPort
import DevP2P
import SansIO

/// Bounds the signature checks for messages whose signers aren't validators, but may be in a block that this node lacks.
struct UnknownSigners: Sendable {
    private static let capacity: Int = 4_096

    private var checked: RecentSet<TopicMessageID> = .init(capacity: Self.capacity)
    private(set) var checks: UselessChecks = .init()

    func contains(_ message: TopicMessage) -> Bool { checked.contains(message.id) }

    mutating func insert(_ message: TopicMessage, now: Instant) {
        checked.insert(message.id, now: now)
        checks.note(message.peer.connection, now: now)
    }

    /// Also renews the quotas: an honest relay may have used up its own for a validator that is now known.
    mutating func signersChanged() { self = Self() }
}
