import NodeRecord
import Primitives

/// A node at an endpoint: what has a session. Another port needs another handshake.
struct PeerV5: Hashable, Sendable {
    let id: NodeID
    let endpoint: Endpoint

    init(id: NodeID, endpoint: Endpoint) {
        self.id = id
        self.endpoint = endpoint
    }

    init(_ contact: NodeContact) { self.init(id: contact.id, endpoint: contact.udpEndpoint) }

    var address: PeerAddress { PeerAddress(id: id, ip: endpoint.ip) }
}
