import StarlingNodeRecord
import StarlingPrimitives

/// The entries of one range of distances, and their replacements.
///
/// Entries are stored as columns, so that `closest` reads and copies only what it needs.
struct Bucket: Sendable {
    /// A node that may become an entry when one is removed, and the protocol versions that it is reported to support.
    struct Replacement: Sendable {
        let contact: NodeContact
        let versions: DiscoveryVersions
    }

    /// The entries' contacts in order of arrival, at most 16.
    private(set) var contacts: [NodeContact] = []
    /// The first 64 bits of each entry's id, contiguous for the scan of `closest`.
    private(set) var prefixes: [UInt64] = []
    /// Bit i is set if entry i is believed to support the version.
    private(set) var known = ByVersion<UInt16>(0)
    /// Bit i is set if entry i has responded in the version, at its current endpoint.
    private(set) var live = ByVersion<UInt16>(0)
    /// The number of passed liveness checks for each entry. A failed check divides it by three.
    private var checks: [ByVersion<UInt32>] = []
    /// The replacements, newest first. Their addresses count towards the subnet limits, so that they can become entries
    /// at any time.
    private(set) var replacements: [Replacement] = []
    var subnets: SubnetCounter

    init(subnetLimit: Int) { subnets = SubnetCounter(limit: subnetLimit) }

    var count: Int { contacts.count }

    /// Bit i is set if entry i has responded in any version.
    var liveMask: UInt16 { live.v4 | live.v5 }

    var entries: [TableEntry] { contacts.indices.map { self[$0] } }

    subscript(_ index: Int) -> TableEntry {
        TableEntry(
            contact: contacts[index], liveVersions: Self.versions(live, index),
            livenessChecks: checks[index].v4 + checks[index].v5)
    }

    func index(of id: NodeID) -> Int? {
        let prefix = id.hash.prefix64
        return prefixes.indices.first { prefixes[$0] == prefix && contacts[$0].id == id }
    }

    func isLive(_ index: Int) -> Bool { liveMask >> index & 1 == 1 }

    /// The versions that the entry is believed to support.
    func versions(_ index: Int) -> DiscoveryVersions { Self.versions(known, index) }

    mutating func setContact(_ index: Int, _ contact: NodeContact) { contacts[index] = contact }

    /// Adds to the versions that the entry is believed to support.
    mutating func setKnown(_ index: Int, _ versions: DiscoveryVersions) {
        for version in versions.all { known[version] |= 1 << index }
    }

    /// Marks the entry as not live in any version, because its endpoint has changed.
    mutating func setUnverified(_ index: Int) {
        for version in DiscoveryVersion.allCases { live[version] &= ~(1 << index) }
    }

    /// Records a passed liveness check.
    mutating func checkSucceeded(_ index: Int, _ version: DiscoveryVersion) {
        known[version] |= 1 << index
        live[version] |= 1 << index
        checks[index][version] = min(checks[index][version] + 1, 1_000_000)
    }

    /// Records a failed liveness check. When the count of passed checks reaches zero, the version counts as
    /// unsupported. Returns whether the entry still has a supported version.
    mutating func checkFailed(_ index: Int, _ version: DiscoveryVersion) -> Bool {
        checks[index][version] /= 3
        if checks[index][version] == 0 {
            known[version] &= ~(1 << index)
            live[version] &= ~(1 << index)
        }
        return !versions(index).isEmpty
    }

    mutating func append(_ contact: NodeContact, versions: DiscoveryVersions) {
        precondition(contacts.count < KademliaTable.bucketSize)
        contacts.append(contact)
        prefixes.append(contact.id.hash.prefix64)
        checks.append(ByVersion(0))
        setKnown(contacts.count - 1, versions)
    }

    mutating func remove(at index: Int) -> TableEntry {
        let entry = self[index]
        contacts.remove(at: index)
        prefixes.remove(at: index)
        checks.remove(at: index)
        for version in DiscoveryVersion.allCases {
            known[version] = Self.removing(index, from: known[version])
            live[version] = Self.removing(index, from: live[version])
        }
        return entry
    }

    private static func versions(_ masks: ByVersion<UInt16>, _ index: Int) -> DiscoveryVersions {
        let v4: DiscoveryVersions = masks.v4 >> index & 1 == 1 ? .v4 : []
        return masks.v5 >> index & 1 == 1 ? v4.union(.v5) : v4
    }

    /// Returns the mask without the bit at `index`. The higher bits move down by one.
    private static func removing(_ index: Int, from mask: UInt16) -> UInt16 {
        let below = mask & (1 << index - 1)
        return below | (mask >> 1 & ~(1 << index - 1))
    }

    /// Adds a replacement. If that exceeds the limit, drops the oldest one and returns it.
    mutating func pushReplacement(_ replacement: Replacement, limit: Int) -> NodeContact? {
        replacements.insert(replacement, at: 0)
        return replacements.count > limit ? replacements.removeLast().contact : nil
    }

    mutating func takeReplacement(at index: Int) -> Replacement { replacements.remove(at: index) }
}
