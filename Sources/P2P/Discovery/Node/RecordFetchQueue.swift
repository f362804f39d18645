import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The nodes whose records are to be fetched, each of them once.
struct RecordFetchQueue: Sendable {
    private var contacts = BoundedQueue<(contact: NodeContact, version: DiscoveryVersion)>(maxCount: 256)
    /// The nodes in the queue or with a pending query.
    private var ids: Set<NodeID> = []

    /// Adds a node, unless its record is being fetched already; false if the queue is full.
    mutating func add(_ contact: NodeContact, by version: DiscoveryVersion) -> Bool {
        guard !ids.contains(contact.id) else { return true }
        guard contacts.append((contact, version)) else { return false }
        ids.insert(contact.id)
        return true
    }

    /// The next node; it counts as being fetched until `ended`.
    mutating func popFirst() -> (contact: NodeContact, version: DiscoveryVersion)? { contacts.popFirst() }

    mutating func ended(_ id: NodeID) { ids.remove(id) }
}
