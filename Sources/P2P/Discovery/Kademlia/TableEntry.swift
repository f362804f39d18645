public import NodeRecord

/// A node in the table, with the results of its liveness checks.
public struct TableEntry: Hashable, Sendable {
    /// The node's identity and endpoint.
    public let contact: NodeContact
    /// The protocol versions in which the node has responded at its current endpoint.
    public let liveVersions: DiscoveryVersions
    /// The number of checks answered; a failed check divides it by three, and at zero the entry is removed.
    public let livenessChecks: UInt32

    /// Whether the node has responded at its current endpoint. Only such nodes are relayed to others.
    public var isLive: Bool { !liveVersions.isEmpty }
}
