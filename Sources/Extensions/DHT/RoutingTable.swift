import StarlingBencode
import StarlingPrimitives
import StarlingSansIO

/// The nodes that have responded to our queries: at most `bucketSize` for each length of the prefix that they share with our ID.
struct RoutingTable: Sendable {
    struct Entry {
        let contact: DHTContact
        let bucket: Int
        var lastResponse: Instant
        /// Our address as this node sees it.
        var reportedIP: IPAddress?
    }

    /// Kademlia's k, which is also the number of nodes that store a record.
    static let bucketSize: Int = 8
    /// The entries of one public /24, as in Discovery's table.
    private static let subnetLimit: (bucket: Int, table: Int) = (2, 10)

    let localID: Hash20
    private(set) var entries: [Entry] = []
    /// The latest nodes that stopped responding. After an outage, they serve as bootstrap nodes.
    private(set) var lost: [Endpoint] = []

    subscript(endpoint: Endpoint) -> Entry? { index(of: endpoint).map { entries[$0] } }

    /// Whether the contact is new, and would be added if it responded.
    func wants(_ contact: DHTContact) -> Bool {
        let (bucket, subnet): (Int, Subnet) = (localID.commonPrefix(with: contact.id), Subnet(contact.endpoint.ip))
        let members: [Entry] = entries.filter { $0.bucket == bucket }
        guard contact.id != localID, members.count < Self.bucketSize,
            !members.contains(where: { $0.contact.id == contact.id })
        else { return false }
        if contact.endpoint.ip.isLAN { return true }
        let neighbors: [Entry] = entries.filter { Subnet($0.contact.endpoint.ip) == subnet }
        return neighbors.count < Self.subnetLimit.table
            && neighbors.count { $0.bucket == bucket } < Self.subnetLimit.bucket
    }

    /// Records a response, and returns whether its sender was added.
    mutating func responded(_ contact: DHTContact, reportedIP: IPAddress?, now: Instant) -> Bool {
        if let index = index(of: contact.endpoint) {
            if entries[index].contact.id == contact.id {
                (entries[index].lastResponse, entries[index].reportedIP) = (now, reportedIP)
                return false
            }
            // The node has restarted with another ID.
            entries.remove(at: index)
        }
        guard wants(contact) else { return false }
        let bucket: Int = localID.commonPrefix(with: contact.id)
        entries.append(Entry(contact: contact, bucket: bucket, lastResponse: now, reportedIP: reportedIP))
        return true
    }

    /// Removes and returns the node at an endpoint, unless it has answered another query since `start`.
    mutating func timedOut(_ endpoint: Endpoint, since start: Instant) -> DHTContact? {
        guard let index = index(of: endpoint), entries[index].lastResponse <= start else { return nil }
        lost = lost.filter { $0 != endpoint }.suffix(Self.bucketSize - 1) + [endpoint]
        return entries.remove(at: index).contact
    }

    /// The contacts nearest to a key, the nearest first.
    func nearest(to key: Hash20, count: Int = bucketSize, where isIncluded: (DHTContact) -> Bool = { _ in true })
        -> [DHTContact]
    {
        var result: [DHTContact] = []
        result.reserveCapacity(count + 1)
        for entry in entries {
            var position: Int = result.count
            while position > 0, key.isNearer(entry.contact.id, than: result[position - 1].id) { position -= 1 }
            guard position < count, isIncluded(entry.contact) else { continue }
            result.insert(entry.contact, at: position)
            if result.count > count { result.removeLast() }
        }
        return result
    }

    /// The node to which we should hand over an item after `changed` was added or removed, if any.
    ///
    /// Only the holder nearest to the key does so, so that the traffic doesn't grow with the number of holders.
    func heir(of key: Hash20, after changed: DHTContact, hasJoined: Bool) -> DHTContact? {
        guard !entries.contains(where: { $0.contact.id != changed.id && key.isNearer($0.contact.id, than: localID) })
        else { return nil }
        let others: [DHTContact] = nearest(to: key, count: Self.bucketSize - 1)
        if hasJoined { return others.contains(changed) ? changed : nil }
        guard others.count == Self.bucketSize - 1, let last = others.last else { return nil }
        return key.isNearer(changed.id, than: last.id) ? last : nil
    }

    /// The almost empty buckets that a lookup of our own ID doesn't cover.
    var sparseBuckets: [Int] {
        let neighbors: [DHTContact] = nearest(to: localID)
        guard neighbors.count == Self.bucketSize, let last = neighbors.last else { return [] }
        return (0..<localID.commonPrefix(with: last.id)).filter { bucket in entries.count { $0.bucket == bucket } < 2 }
    }

    private func index(of endpoint: Endpoint) -> Int? { entries.firstIndex { $0.contact.endpoint == endpoint } }
}
