package import StarlingPrimitives

/// The configuration of a `DHTNode`.
package struct DHTOptions: Hashable, Sendable {
    /// The UDP port; 0 for any free one.
    package var port: UInt16
    /// IPv4 nodes through which to join a network. A full node without any starts a new network.
    package var bootstrap: [Endpoint]
    /// Whether the node only sends queries, and stays out of other nodes' routing tables (BEP 43). Use it for short-lived clients.
    package var isReadOnly: Bool
    /// Whether stored items are replicated periodically, and handed over when nodes join or leave.
    package var replicates: Bool = true

    package init(port: UInt16 = 0, bootstrap: [Endpoint] = [], isReadOnly: Bool = false) {
        (self.port, self.bootstrap, self.isReadOnly) = (port, bootstrap, isReadOnly)
    }
}
