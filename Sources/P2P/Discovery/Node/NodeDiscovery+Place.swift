package import StarlingNodeRecord
package import StarlingSansIO

// Network changes, NAT traversal and the advertised endpoint.
extension NodeDiscovery {

    /// Handles a network change: relearns this node's external address, and requests a lookup.
    package mutating func networkChanged(now: Instant) {
        changeEndpoint { $0.forgetStatements() }
        requestNodes(now: now)
    }

    /// Pings a node over discv5 for UDP hole punching. If that node pings this one at the same time, both NATs open.
    package mutating func meet(_ contact: NodeContact, now: Instant) {
        guard versions.contains(.v5) else { return }
        ping(contact, by: .v5, now: now)
        updateDeadline()
    }

    /// Changes the advertised endpoint, and signs the record again.
    package mutating func changeEndpoint(_ change: (inout LocalEndpoint) -> Void) {
        var endpoint = local.endpoint
        change(&endpoint)
        // Fails only if the owner's entries leave no room for an address in the record, which then stays unchanged.
        try? local.setEndpoint(endpoint)
    }
}
