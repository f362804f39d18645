package import StarlingDevP2P
import StarlingSansIO

/// Forwards the messages of browser tabs' topics without interpreting them.
///
/// Nothing can validate these messages, so their size and each peer's rate are limited instead. Exceeding a limit is no
/// offence, because another node may only have forwarded the messages.
package struct TopicRelay: Capability {
    package typealias Message = NoMessages

    package static let name = CapabilityName("st.relay", version: 1)
    private static let maxMessageBytes: Int = 16 << 10
    /// Messages per second from one tab, and from one node, which forwards those of many tabs.
    private static let (tabRate, nodeRate): (Double, Double) = (10, 200)
    /// Messages per second from all tabs together, because a tab gets a new allowance by reconnecting.
    private static let allTabsRate: Double = 100

    private let topics: [Topic]
    private var budgets: [ConnectionID: TokenBucket] = [:]
    private var allTabs: TokenBucket?
    private var droppedCount: UInt64 = 0

    init(topics: [Topic]) { self.topics = topics }

    package var namedMetrics: [NamedMetric] {
        [
            .counter(
                "browser_messages_dropped_total", "Messages on tabs' topics above a size or rate limit.", droppedCount)
        ]
    }

    package mutating func started(_ node: inout CapabilityContext<Self>) {
        allTabs = TokenBucket(burst: 5 * Self.allTabsRate, perSecond: Self.allTabsRate, now: node.now)
        for topic in topics { node.subscribe(to: topic) }
    }

    package mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        let source = message.peer.connection
        let now = node.now
        // Tabs don't share this capability, so nothing reports that one has left.
        if node.deadline == nil { node.deadline = now + .seconds(60) }
        let rate = source.isBrowser ? Self.tabRate : Self.nodeRate
        guard message.bytes.count <= Self.maxMessageBytes,
            budgets[source, default: TokenBucket(burst: 5 * rate, perSecond: rate, now: now)].take(now: now),
            !source.isBrowser || allTabs?.take(now: now) == true
        else {
            droppedCount += 1
            return .ignore
        }
        return .accept
    }

    package mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        (budgets, node.deadline) = ([:], nil)
    }
}
