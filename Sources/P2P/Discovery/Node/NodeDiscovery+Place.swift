package import NodeRecord
import Primitives
package import SansIO

// What the owner knows of the node's place in the network.
extension NodeDiscovery {

    /// The node may have another address now: it learns that anew, and looks for nodes.
    package mutating func networkChanged(now: Instant) {
        changeEndpoint { $0.forgetStatements() }
        requestNodes(now: now)
    }

    /// Pings a node in discv5 that pings this one at the same time, so that the NATs of both let the other one in.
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
