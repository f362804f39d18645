public import DevP2P

/// The settings for peers that are browser tabs (docs/guides/browser-peer.md).
public struct BrowserOptions: Sendable, Hashable {
    /// The number of slots for tabs, in addition to `NodeConfiguration.maxPeers`.
    public var maxPeers: Int
    /// The topics that the node subscribes to, so that tabs can reach each other. No capability may subscribe to them too.
    public var topics: [Topic]

    /// Creates options for up to 100 tabs, and the topics of the demo page.
    public init(maxPeers: Int = 100, topics: [Topic] = [Topic("browser/chat"), Topic("browser/signal")]) {
        (self.maxPeers, self.topics) = (maxPeers, topics)
    }
}
