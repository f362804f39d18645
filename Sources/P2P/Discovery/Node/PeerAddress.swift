import StarlingNodeRecord
import StarlingPrimitives

/// A node at an IP address: the subject of an endpoint proof.
///
/// The port isn't part of it, as in go-ethereum: the proof only has to prevent responses to uninvolved hosts. Several
/// nodes at one address are distinguished by their IDs.
struct PeerAddress: Hashable, Sendable {
    let id: NodeID
    let ip: IPAddress

    init(id: NodeID, ip: IPAddress) {
        self.id = id
        self.ip = ip
    }

    init(_ contact: NodeContact) { self.init(id: contact.id, ip: contact.ip) }
}
