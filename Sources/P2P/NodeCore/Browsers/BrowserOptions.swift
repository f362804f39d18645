public import StarlingDevP2P

/// The settings for peers that are browser tabs (docs/guides/browser-peer.md).
public struct BrowserOptions: Sendable, Hashable {
    /// The number of slots for tabs, in addition to `NodeConfiguration.maxPeers`.
    public var maxPeers: Int
    /// The topics that the node subscribes to, so that tabs can reach each other. Each must begin with `topicPrefix`.
    public var topics: [Topic]

    /// The prefix of relayed topics. Without it, the relay could take over a consensus engine's topic.
    public static let topicPrefix: String = "browser/"

    /// The first topic that lacks the prefix.
    package var foreignTopic: Topic? { topics.first { !$0.bytes.starts(with: Self.topicPrefix.utf8) } }

    /// Creates options for up to 100 tabs, and the topics of the demo page.
    public init(maxPeers: Int = 100, topics: [Topic] = [Topic("browser/chat"), Topic("browser/signal")]) {
        (self.maxPeers, self.topics) = (maxPeers, topics)
    }
}
