package import StarlingDevP2P
package import StarlingNodeRecord
public import StarlingPrimitives

/// What `Reach` requests of the node.
package enum ReachEffect: Sendable {
    case send(ReachMessage, to: ConnectionID)
    /// Send a TALKREQ of `Reach.talkProtocol`, and pass the response to `checkAnswered`.
    case talk([UInt8], to: NodeContact)
    /// Ping a node in discv5.
    case ping(NodeContact)
    /// A circuit is open: treat it as an accepted connection.
    case accept(ConnectionID)
    /// The events of a relayed connection.
    case connection(ConnectionID, [ConnectionEvent])
    case written(ConnectionID, bytes: Int)
    /// Forward this command to the driver.
    case order(ReachOrder)
    case event(ReachEvent)
    /// Nodes in two subnets have dialed this node back at the address.
    case addressConfirmed(IPAddress)
}

/// A NAT traversal command for the driver.
package enum ReachOrder: Hashable, Sendable {
    /// Connect from any port but the listening one, and close at once.
    case dialBack(Endpoint)
    /// Connect from the listening port within `Reach.punchTime`, and start the RLPx handshake with the key's owner.
    /// Report the connection as an accepted one. Don't report a failure.
    case punch(Endpoint, PublicKey)
}

/// A notification from the driver to `Reach`.
public enum ReachInput: Hashable, Sendable {
    /// The local addresses, at startup and after each change, and the address families that the sockets can reach.
    case addresses([IPAddress], reachable: AddressFamilies)
    /// The host has woken from sleep.
    case woke
    case forwarded(Forwarding)
    /// Port forwarding failed or has ended. The text has the cause and the remedy.
    case notForwarded(AddressFamilies, String)
}

/// A NAT traversal event to report to the operator.
package enum ReachEvent: Hashable, Sendable, CustomStringConvertible {
    case judged(Reachability)
    case forwarded(Forwarding)
    case notForwarded(String)
    /// The node advertises another discovery endpoint, because other nodes see it there.
    case endpointChanged(from: Endpoint?, to: Endpoint)
    case met(NodeID, Way)
    /// A connection can't be made; the text has the cause and the remedy.
    case cannotConnect(String)
    /// The node probes its peers and redials.
    case networkChanged(Change)

    package enum Change: String, Sendable {
        case addresses = "the addresses of this machine have changed"
        case sleep = "this machine has slept"
        case losses = "half of the peers were lost at once"
    }

    package var description: String {
        switch self {
        case .judged(let reachability): reachability.description
        case .forwarded(let forwarding): forwarding.description
        case .notForwarded(let why), .cannotConnect(let why): why
        case .endpointChanged(let former, let current):
            "the advertised address changed\(former.map { " from \($0)" } ?? "") to \(current), as reported by other nodes"
        case .met(let id, let way):
            "peer \(id.short) is connected through \(way == .relay ? "a relay" : "hole punching")"
        case .networkChanged(let change): "\(change.rawValue); reconnecting"
        }
    }
}

/// The NAT traversal method that established a connection.
package enum Way: String, Sendable, CaseIterable {
    case holePunching = "hole-punching"
    case relay
}

/// An external address, from a router's port mapping or as observed by a STUN server.
public struct Forwarding: Hashable, Sendable, CustomStringConvertible {
    package enum Method: String, Sendable {
        case upnp = "UPnP"
        case pmp = "NAT-PMP"
        case pcp = "PCP"
        case stun = "STUN"
    }

    package let method: Method
    /// The address and TCP port.
    package let endpoint: Endpoint
    package let udpPort: UInt16

    package init(_ method: Method, endpoint: Endpoint, udpPort: UInt16) {
        (self.method, self.endpoint, self.udpPort) = (method, endpoint, udpPort)
    }

    public var description: String {
        method == .stun
            ? "this node announces \(endpoint), as seen by STUN; others can reach it there if the router forwards that port"
            : "others can reach this node at \(endpoint): the router forwards the port (\(method.rawValue))"
    }
}
