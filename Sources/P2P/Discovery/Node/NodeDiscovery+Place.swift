package import NodeRecord
package import Primitives
package import SansIO

// What the owner knows of the node's place in the network.
extension NodeDiscovery {
    /// Announces where a router forwards the node's ports, whatever peers see.
    package mutating func setForwarded(udp: Endpoint, tcpPort: UInt16) {
        changeEndpoint { $0.setForwarded(.init(udp: udp, tcpPort: tcpPort), in: AddressFamilies(of: udp.ip)) }
    }

    package mutating func endForwarding(in family: AddressFamilies) {
        changeEndpoint { $0.setForwarded(nil, in: family) }
    }

    /// Announces an address until peers have named another one.
    package mutating func assume(_ ip: IPAddress) { changeEndpoint { $0.assume(ip) } }

    package mutating func setInterfaces(_ addresses: [IPAddress]) { changeEndpoint { $0.interfaces = addresses } }

    /// A dial-back has reached this node at the address.
    package mutating func reached(at ip: IPAddress) { changeEndpoint { $0.reached(at: ip) } }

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

    private mutating func changeEndpoint(_ change: (inout LocalEndpoint) -> Void) {
        var endpoint = local.endpoint
        change(&endpoint)
        // Fails only if the owner's entries leave no room for an address in the record, which then stays unchanged.
        try? local.setEndpoint(endpoint)
    }
}
