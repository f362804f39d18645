/// NAT traversal settings. A node that has them checks whether it is reachable, and supports the `reach/1` capability.
public struct ReachOptions: Hashable, Sendable {
    /// Whether the node accepts introductions from its peers, and connects through hole punching or a relay.
    public var punchesHoles: Bool = true
    /// Whether the node relays traffic between peers that can't connect directly.
    public var relays: Bool = false

    /// Creates options with hole punching enabled and relaying for other peers disabled.
    public init() {}
}
