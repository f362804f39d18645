package import DevP2P
package import NodeRecord
package import Primitives

/// What `Reach` requests of the node.
package enum ReachEffect: Sendable {
    case send(ReachMessage, to: ConnectionID)
    /// Send a TALKREQ of `Reach.talkProtocol`, and pass the response to `checkAnswered`.
    case talk([UInt8], to: NodeContact)
    /// Ping a node in discv5.
    case ping(NodeContact)
    /// A circuit is open: treat it as an accepted connection.
    case accept(ConnectionID)
    /// The events of such a connection.
    case connection(ConnectionID, [ConnectionEvent])
    case congested(ConnectionID, Bool)
    /// Pass this on to the driver.
    case order(ReachOrder)
    case event(ReachEvent)
    /// Nodes in two subnets have dialed this node back at the address.
    case addressConfirmed(IPAddress)
}

/// What a driver does for `Reach`.
package enum ReachOrder: Hashable, Sendable {
    /// Connect from any port but the listening one, and close at once.
    case dialBack(Endpoint)
    /// Connect from the listening port within `Reach.punchTime`, and begin the RLPx handshake with the holder of the key. Report
    /// the connection as an accepted one, and a failure not at all.
    case punch(Endpoint, PublicKey)
}

/// What a driver tells `Reach`.
package enum ReachInput: Hashable, Sendable {
    /// The addresses of the machine, at the start and after each change, and the families that its sockets can reach.
    case addresses([IPAddress], reachable: AddressFamilies)
    /// The machine has slept.
    case woke
    case forwarded(Forwarding)
    /// The port isn't forwarded, or no longer; the text says why, and what to do.
    case notForwarded(AddressFamilies, String)
}

/// What the operator wants to know.
package enum ReachEvent: Hashable, Sendable, CustomStringConvertible {
    case judged(Reachability)
    case forwarded(Forwarding)
    case notForwarded(String)
    case met(NodeID, Way)
    /// A connection can't be made; the text has the cause and the remedy.
    case cannotConnect(String)
    /// The node checks its peers, and dials again.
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
        case .met(let id, let way):
            "peer \(id.short) is connected through \(way == .relay ? "a relay" : "hole punching")"
        case .networkChanged(let change): "\(change.rawValue); reconnecting"
        }
    }
}

/// How a connection came about that neither node could dial.
package enum Way: String, Sendable, CaseIterable {
    case holePunching = "hole-punching"
    case relay
}

/// The address at which a router says that it forwards this node's ports, or that a STUN server has seen.
package struct Forwarding: Hashable, Sendable, CustomStringConvertible {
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

    package var description: String {
        method == .stun
            ? "this node announces \(endpoint), as seen by STUN; others can reach it there if the router forwards that port"
            : "others can reach this node at \(endpoint): the router forwards the port (\(method.rawValue))"
    }
}
