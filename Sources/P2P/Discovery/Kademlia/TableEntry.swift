package import StarlingNodeRecord

/// A node in the table, with the results of its liveness checks.
package struct TableEntry: Hashable, Sendable {
    /// The node's identity and endpoint.
    package let contact: NodeContact
    /// The protocol versions in which the node has responded at its current endpoint.
    package let liveVersions: DiscoveryVersions
    /// The number of passed liveness checks, summed over the versions. A failed check divides its version's count by
    /// three. The entry is removed when checks have brought every supported version's count to zero.
    package let livenessChecks: UInt32

    /// Whether the node has responded at its current endpoint. Only live nodes are relayed, unless the table has none.
    package var isLive: Bool { !liveVersions.isEmpty }
}
