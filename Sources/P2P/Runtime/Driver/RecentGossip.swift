import StarlingDevP2P
import StarlingSansIO
import Synchronization

/// The gossip items that the node has sent to any peer within the last second, shared with all event loops.
///
/// A message with only such items tells the node just that one more peer has them, which isn't worth waking the home loop.
final class RecentGossip: Sendable {
    /// Checking a larger batch of events would cost more than the wakeup.
    private static let maxWeight: Int = 4_096

    private let capabilities: [CapabilityDescriptor]
    private let filter = Mutex(DuplicateFilter(slotCounts: 16...8_192))

    init(capabilities: [CapabilityDescriptor]) { self.capabilities = capabilities }

    func record(_ messages: [OutboundMessage], now: Instant) {
        for message in messages where !message.gossipKeys.isEmpty {
            filter.withLock { $0.insert(message.gossipKeys, now: now) }
        }
    }

    /// Whether all events are messages that only repeat recent items.
    func covers(_ events: [ConnectionEvent], weight: Int, now: Instant) -> Bool {
        guard weight <= Self.maxWeight, let recent = filter.withLock({ $0.isCurrent(now: now) ? $0 : nil }) else {
            return false
        }
        return events.allSatisfy { event in
            guard case .message(let capability, let id, let payload) = event else { return false }
            return capabilities[capability].isDuplicate?(id, payload, recent) ?? false
        }
    }
}
