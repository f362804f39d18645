/// The reason why a connection to a node failed, and what the operator can do about it.
package struct Obstacle: Hashable, Sendable {
    /// Where the cause is.
    package enum Scope: Sendable {
        /// At the other node or on the path to it. It may pass within seconds, as when that node is still starting.
        case transient
        /// In the configuration of the two nodes. Retrying doesn't help.
        case mismatch
        /// In this node or this machine, for some destinations.
        case local
        /// In this node's proxy, for all destinations.
        case proxy
    }

    package let scope: Scope
    /// The cause as a clause, in which "it" is the other node.
    package let fact: String
    /// An instruction for the operator. It contains no data from a peer, so it also identifies the kind of obstacle.
    package let remedy: String
    /// The cause as the rest of a sentence that begins with "was" or "were", for counting nodes by cause.
    package let summary: String

    package init(_ scope: Scope, _ fact: String, remedy: String, summary: String = "unreachable") {
        (self.scope, self.fact, self.remedy, self.summary) = (scope, fact, remedy, summary)
    }

    /// The fact, then the remedy.
    package var text: String { "\(fact); \(remedy)" }

    /// The text for the library's users, without a remedy that needs the CLI's options or commands.
    package var libraryText: String { remedy.contains("--") || remedy.contains("starling") ? fact : text }

    package static let fullNode: Obstacle = .init(
        .transient, "it is refusing the connection (too many peers)",
        remedy: "wait for a free slot, or add this node to the other node's trusted nodes",
        summary: "full (too many peers)")

    package static let closedPort = Obstacle(
        .transient, "connection refused",
        remedy: "check that the other node is running, and listens on that address and port (--addr, --port)")
}
