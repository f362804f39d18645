import StarlingNodeRecord
import StarlingPrimitives

/// A second endpoint at which a table entry has responded, and the record sequence number in that response. See
/// `NodeDiscovery.rivals`.
struct Rival: Sendable {
    let contact: NodeContact
    let seq: UInt64?
    let version: DiscoveryVersion
}

/// The last *announcement* of a node, that is, its last report to the owner with `DiscoveryEffect.found`.
struct Announcement: Hashable, Sendable {
    let endpoint: Endpoint
    let tcpPort: UInt16
    let seq: UInt64
    /// Whether the node has stopped responding since.
    var isSilent = false
    /// Whether the owner has dropped the node since, so that its next response is announced again.
    var isDropped: Bool = false

    /// Returns nil if the contact is no newer than the former announcement.
    init?(_ contact: NodeContact, after former: Announcement?) {
        endpoint = contact.udpEndpoint
        tcpPort = contact.tcpPort
        seq = contact.seq
        guard let former else { return }
        isSilent = former.isSilent
        guard former != self, former.endpoint != endpoint || former.seq <= seq else { return nil }
    }

    /// A placeholder for a node that has never responded, so that its first response emits `DiscoveryEffect.returned`.
    static func silent(_ contact: NodeContact) -> Announcement? {
        var announcement = Announcement(contact, after: nil)
        announcement?.isSilent = true
        return announcement
    }

    /// Whether the owner already knows what a response with this sequence number shows.
    func covers(_ contact: NodeContact, seq: UInt64?) -> Bool {
        !isDropped && endpoint == contact.udpEndpoint && self.seq >= seq ?? 0
            && (tcpPort == contact.tcpPort || contact.record == nil)
    }
}
