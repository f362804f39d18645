public import StarlingNodeLists

/// The sources of dial candidates besides discovery and a node's peers. Their addresses are unverified.
public struct PeerSourceOptions: Sendable, Hashable {
    /// Lists of nodes in DNS (EIP-1459), which are crawled while the node has free outbound slots.
    public var nodeLists: [NodeListURL] = []
    /// Whether the node looks for others on its local network by multicast DNS, and announces itself there.
    public var localNetwork = false

    /// Creates options with no DNS node lists and with multicast DNS disabled.
    public init() {}
}
