import StarlingNodeRecord
import StarlingPrimitives

/// A node at an endpoint, which identifies a session. A different port needs a new handshake.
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
