/// What a node does so that it and others are reached behind NATs and firewalls.
package struct ReachOptions: Hashable, Sendable {
    /// Whether it lets peers introduce it to other nodes, and then connects to these: directly, or by a relay.
    package var punchesHoles = true
    /// Whether it relays between peers that can't connect.
    package var relays = false

    package init() {}
}
