import StarlingNodeRecord
package import StarlingPrimitives
import StarlingSansIO

// Verified nodes are announced to the owner, with their records.
extension NodeDiscovery {
    /// Announces a verified node, after fetching its record if it has a newer one than is known.
    mutating func report(_ contact: NodeContact, seq: UInt64?, by version: DiscoveryVersion) {
        if let former = announced[contact.id], former.covers(contact, seq: seq) {
            // Written again so that it counts as one of the latest.
            announced[contact.id] = former
        } else if seq ?? 0 > contact.seq {
            fetchRecord(contact, by: version)
        } else {
            announce(contact, by: version)
        }
    }

    /// Makes a node's next response announce it again. Call it after dropping a node that may be needed later.
    package mutating func announceAgain(_ id: NodeID) {
        if announced[id] != nil { announced[id]?.isDropped = true }
    }

    /// Fetches a node's record, and then announces the node. If the queue is full, announces it without the new record.
    mutating func fetchRecord(_ contact: NodeContact, by version: DiscoveryVersion) {
        if !recordFetches.add(contact, by: version) { announce(contact, by: version) }
    }

    mutating func beginRecordFetches(_ now: Instant) {
        var pending = sides.pendingRecordQueryCount
        while pending < Self.maxRecordFetches, let (contact, version) = recordFetches.popFirst() {
            sides.query(contact, for: .record, by: version, as: local, now: now)
            handleOutcomes(now)
            pending += 1
        }
    }

    /// Handles the record that a node has sent, or the lack of a response.
    ///
    /// The endpoint that responds to pings is kept. go-ethereum switches to the record's address, and rejects the whole
    /// record if that address is private, so it never learns the fork ID of nodes in containers.
    mutating func recordQueryEnded(_ contact: NodeContact, _ record: NodeRecord?, by version: DiscoveryVersion) {
        if record == nil { counters.queriesFailed += 1 } else { counters.queriesAnswered += 1 }
        recordFetches.ended(contact.id)
        var contact = table.known(contact)
        if let record, record.seq > contact.seq {
            contact.record = record
            contact.tcpPort = record.tcpPort(for: contact.ip) ?? contact.tcpPort
            table.setRecord(record, tcpPort: contact.tcpPort)
        }
        announce(contact, by: version)
    }

    private mutating func announce(_ contact: NodeContact, by version: DiscoveryVersion) {
        guard let announcement = Announcement(contact, after: announced[contact.id]) else { return }
        announced[contact.id] = announcement
        counters.found += 1
        outbox.append(.found(contact, by: version))
    }
}
