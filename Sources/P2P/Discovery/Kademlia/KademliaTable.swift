package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// The table of known nodes, by distance from this node, with the structure and limits of go-ethereum's `table.go`.
///
/// Half of all nodes are at distance 256, a quarter at 255 and so on. So 17 buckets of 16 are enough, the first of
/// which holds all distances up to 240. An entry is *live* (or *verified*) once it has responded at its current
/// endpoint. Periodic liveness checks keep the table up to date (`RevalidationSchedule`). A full bucket keeps its
/// entries as long as they respond, because old nodes are likely to stay, and so that new nodes can't evict them. New
/// nodes go to the bucket's replacement list instead.
///
/// A node may support both protocol versions. Liveness is tracked for each version, and a node is *relayed* (included
/// in FINDNODE responses) over the versions in which it is live. Only if no entry is live does `closestLive` return
/// others.
///
/// The table sends nothing. Its owner adds nodes, pings those that `popCheck` returns, and reports the results.
package struct KademliaTable: Sendable {
    /// The number of buckets.
    package static let bucketCount = 17
    /// The maximum number of entries of a bucket.
    package static let bucketSize = 16
    /// The maximum number of replacements of a bucket.
    package static let maxReplacements = 10
    /// The maximum distance in the first bucket.
    static let firstBucketDistance = 240
    /// The maximum number of addresses of one `Subnet` in a bucket and in the table, including replacements.
    static let bucketSubnetLimit = 2
    static let tableSubnetLimit = 10

    /// The id of this node.
    package let localID: NodeID
    /// Nodes that the table refuses.
    var excluded: Set<NodeID> = []
    var buckets: [Bucket]
    private var subnets = SubnetCounter(limit: tableSubnetLimit)
    var revalidation = RevalidationSchedule()
    /// The number of entries, without replacements.
    package private(set) var count = 0
    /// The number of entries that have responded at their current endpoint.
    package private(set) var liveCount = 0

    /// An empty table of the node `localID`.
    package init(localID: NodeID) {
        self.localID = localID
        buckets = (0..<Self.bucketCount).map { _ in Bucket(subnetLimit: Self.bucketSubnetLimit) }
    }

    /// The origin of a contact: a third party or the node itself.
    package enum Source: Sendable {
        /// Relayed by another node. It updates an existing entry only if it comes with a newer record.
        case found
        /// The node has sent a packet from this endpoint.
        case firstHand
    }

    /// The result of adding a contact.
    package enum Admission: Hashable, Sendable {
        /// The contact is a new entry.
        case added
        /// The bucket is full: the contact is a replacement.
        case replacement
        /// The entry has a new endpoint, and must be verified again.
        case moved
        /// The node is already an entry; at most its record or TCP port has changed.
        case known
        /// The contact is this node or an excluded one, its address is unusable, or its subnet has reached a limit.
        case refused
    }

    /// Adds a contact, or updates the entry of its node.
    ///
    /// - Parameters:
    ///   - isLive: whether the node has just responded at this endpoint.
    ///   - versions: the protocol versions in which the node has responded, or which it is reported to support.
    /// - Complexity: O(bucket).
    @discardableResult
    package mutating func add(
        _ contact: NodeContact, from source: Source, isLive: Bool = false, by versions: DiscoveryVersions = .v4,
        now: Instant, random: inout NodeRandom
    ) -> Admission {
        guard contact.id != localID, !excluded.contains(contact.id),
            RelayRules.isUsable(contact.ip, port: contact.udpPort)
        else { return .refused }
        let bucket = bucketIndex(of: contact.id)
        if let index = buckets[bucket].index(of: contact.id) {
            let admission = update(bucket, index, with: contact, from: source)
            buckets[bucket].setKnown(index, versions)
            if isLive, buckets[bucket].contacts[index].udpEndpoint == contact.udpEndpoint {
                markLive(bucket, index, versions, now: now, random: &random)
            }
            return admission
        }
        let newcomer = Bucket.Replacement(contact: contact, versions: versions)
        guard buckets[bucket].count < Self.bucketSize else { return addReplacement(newcomer, to: bucket) }
        guard reserve(contact.ip, for: contact.id, in: bucket) else { return .refused }
        insert(newcomer, isLive: isLive, in: bucket, now: now, random: &random)
        return .added
    }

    /// The entry of a node; nil if it isn't an entry. Complexity: O(bucket).
    package subscript(_ id: NodeID) -> TableEntry? {
        let bucket = bucketIndex(of: id)
        return buckets[bucket].index(of: id).map { buckets[bucket][$0] }
    }

    /// All entries, the nearest bucket first. Complexity: O(entries).
    package var entries: [TableEntry] { buckets.flatMap(\.entries) }

    /// The replacements of the bucket with this index, newest first.
    package func replacements(inBucket index: Int) -> [NodeContact] {
        buckets.indices.contains(index) ? buckets[index].replacements.map(\.contact) : []
    }

    /// The protocol versions that an entry is believed to support. Complexity: O(bucket).
    func versions(of id: NodeID) -> DiscoveryVersions {
        let bucket = bucketIndex(of: id)
        return buckets[bucket].index(of: id).map { buckets[bucket].versions($0) } ?? []
    }

    /// The index of the bucket to which `id` belongs, 0 ... 16.
    package func bucketIndex(of id: NodeID) -> Int { max(0, localID.logDistance(to: id) - Self.firstBucketDistance) }

    /// Sets the record and TCP port of an entry, if the record is newer than the known one. Complexity: O(bucket).
    mutating func setRecord(_ record: NodeRecord, tcpPort: UInt16) {
        let bucket = bucketIndex(of: record.id)
        guard let index = buckets[bucket].index(of: record.id) else { return }
        var contact = buckets[bucket].contacts[index]
        guard record.seq > contact.seq else { return }
        contact.record = record
        contact.tcpPort = tcpPort
        buckets[bucket].setContact(index, contact)
    }

    /// Removes an entry, and returns the replacement that was promoted in its place. Complexity: O(bucket).
    @discardableResult
    mutating func remove(_ id: NodeID, now: Instant, random: inout NodeRandom) -> NodeContact? {
        let bucket = bucketIndex(of: id)
        guard let index = buckets[bucket].index(of: id) else { return nil }
        let entry = buckets[bucket].remove(at: index)
        count -= 1
        if entry.isLive { liveCount -= 1 }
        revalidation.remove(id)
        release(entry.contact.ip, in: bucket)
        let waiting = buckets[bucket].replacements.indices
        guard !waiting.isEmpty else { return nil }
        // The choice is random, so that an attacker who fills the replacement list can't be sure of a promotion.
        let promoted = buckets[bucket].takeReplacement(at: Int.random(in: waiting, using: &random))
        insert(promoted, isLive: false, in: bucket, now: now, random: &random)
        return promoted.contact
    }

    func entryCount(inBucketOf id: NodeID) -> Int { buckets[bucketIndex(of: id)].count }

    mutating func markLive(
        _ bucket: Int, _ index: Int, _ versions: DiscoveryVersions, now: Instant, random: inout NodeRandom
    ) {
        if !buckets[bucket].isLive(index) { liveCount += 1 }
        for version in versions.all { buckets[bucket].checkSucceeded(index, version) }
        revalidation.put(buckets[bucket].contacts[index].id, in: .slow, now: now, random: &random)
    }

    /// Records a failed liveness check. Returns whether the entry still has a supported version.
    mutating func markFailed(_ bucket: Int, _ index: Int, _ version: DiscoveryVersion) -> Bool {
        let wasLive = buckets[bucket].isLive(index)
        let isKept = buckets[bucket].checkFailed(index, version)
        // This also covers an entry that the caller then removes: it is no longer live, so `remove` won't count it
        // again.
        if wasLive, !buckets[bucket].isLive(index) { liveCount -= 1 }
        return isKept
    }

    private mutating func markUnverified(_ bucket: Int, _ index: Int) {
        if buckets[bucket].isLive(index) { liveCount -= 1 }
        buckets[bucket].setUnverified(index)
    }
}

extension KademliaTable {
    private mutating func insert(
        _ newcomer: Bucket.Replacement, isLive: Bool, in bucket: Int, now: Instant, random: inout NodeRandom
    ) {
        buckets[bucket].append(newcomer.contact, versions: newcomer.versions)
        count += 1
        if isLive {
            markLive(bucket, buckets[bucket].count - 1, newcomer.versions, now: now, random: &random)
        } else {
            revalidation.put(newcomer.contact.id, in: .fast, now: now, random: &random)
        }
    }

    /// Counts a new entry's address towards the subnet limits. Returns false if that would exceed them.
    ///
    /// If the node is a replacement, its earlier address is released first, and on success it leaves the replacement
    /// list.
    private mutating func reserve(_ ip: IPAddress, for id: NodeID, in bucket: Int) -> Bool {
        let waiting = buckets[bucket].replacements.firstIndex { $0.contact.id == id }
        let former = waiting.map { buckets[bucket].replacements[$0].contact.ip }
        if let former { release(former, in: bucket) }
        guard count(ip, in: bucket) else {
            if let former { _ = count(former, in: bucket) }
            return false
        }
        if let waiting { _ = buckets[bucket].takeReplacement(at: waiting) }
        return true
    }

    private mutating func count(_ ip: IPAddress, in bucket: Int) -> Bool {
        guard subnets.hasRoom(for: ip), buckets[bucket].subnets.hasRoom(for: ip) else { return false }
        subnets.add(ip)
        buckets[bucket].subnets.add(ip)
        return true
    }

    private mutating func release(_ ip: IPAddress, in bucket: Int) {
        subnets.remove(ip)
        buckets[bucket].subnets.remove(ip)
    }

    private mutating func addReplacement(_ newcomer: Bucket.Replacement, to bucket: Int) -> Admission {
        let contact = newcomer.contact
        guard !buckets[bucket].replacements.contains(where: { $0.contact.id == contact.id }) else {
            return .replacement
        }
        guard count(contact.ip, in: bucket) else { return .refused }
        if let dropped = buckets[bucket].pushReplacement(newcomer, limit: Self.maxReplacements) {
            release(dropped.ip, in: bucket)
        }
        return .replacement
    }

    /// Updates an entry from `contact`, as far as the source is trusted. The entry keeps its index.
    private mutating func update(
        _ bucket: Int, _ index: Int, with contact: NodeContact, from source: Source
    ) -> Admission {
        let known = buckets[bucket].contacts[index]
        guard source == .firstHand || contact.seq > known.seq else { return .known }
        var updated = contact
        if known.seq >= contact.seq { updated.record = known.record }
        if contact.tcpPort == 0 { updated.tcpPort = known.tcpPort }
        let moved = known.udpEndpoint != contact.udpEndpoint
        if known.ip != contact.ip {
            release(known.ip, in: bucket)
            guard count(contact.ip, in: bucket) else {
                _ = count(known.ip, in: bucket)
                return .known
            }
        }
        buckets[bucket].setContact(index, updated)
        guard moved else { return .known }
        markUnverified(bucket, index)
        return .moved
    }
}
