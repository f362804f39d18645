import NodeRecord
import Primitives

/// The entries of one range of distances, and their replacements.
///
/// Entries are stored as columns, so that `closest` reads and copies only what it needs.
struct Bucket: Sendable {
    /// A node that becomes an entry once another one is removed, and the versions of the protocol that it is said to
    /// speak.
    struct Replacement: Sendable {
        let contact: NodeContact
        let versions: DiscoveryVersions
    }

    /// The entries' contacts in order of arrival, at most 16.
    private(set) var contacts: [NodeContact] = []
    /// The first 64 bits of each entry's id, contiguous for the scan of `closest`.
    private(set) var prefixes: [UInt64] = []
    /// Bit i is set if entry i speaks the version, as far as is known.
    private(set) var known = ByVersion<UInt16>(0)
    /// Bit i is set if entry i has answered in the version, at its present endpoint.
    private(set) var live = ByVersion<UInt16>(0)
    private var checks: [ByVersion<UInt32>] = []
    /// The replacements, newest first. Their addresses count towards the limits, so that they can become entries at any
    /// time.
    private(set) var replacements: [Replacement] = []
    var subnets: SubnetCounter

    init(subnetLimit: Int) { subnets = SubnetCounter(limit: subnetLimit) }

    var count: Int { contacts.count }

    /// Bit i is set if entry i has answered in any version.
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

    /// The versions that the entry speaks, as far as is known.
    func versions(_ index: Int) -> DiscoveryVersions { Self.versions(known, index) }

    mutating func setContact(_ index: Int, _ contact: NodeContact) { contacts[index] = contact }

    /// Notes that the entry is said to speak these versions.
    mutating func setKnown(_ index: Int, _ versions: DiscoveryVersions) {
        for version in versions.all { known[version] |= 1 << index }
    }

    /// The entry has another endpoint, at which it hasn't answered yet.
    mutating func setUnverified(_ index: Int) {
        for version in DiscoveryVersion.allCases { live[version] &= ~(1 << index) }
    }

    /// The entry has answered a check in this version.
    mutating func checkSucceeded(_ index: Int, _ version: DiscoveryVersion) {
        known[version] |= 1 << index
        live[version] |= 1 << index
        checks[index][version] = min(checks[index][version] + 1, 1_000_000)
    }

    /// The entry hasn't answered a check in this version: it may no longer speak it. Returns false if it speaks none
    /// then.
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

    /// The mask without the bit of a removed entry: the later ones move down.
    private static func removing(_ index: Int, from mask: UInt16) -> UInt16 {
        let below = mask & (1 << index - 1)
        return below | (mask >> 1 & ~(1 << index - 1))
    }

    /// Adds a replacement; returns the oldest one if it was dropped for it.
    mutating func pushReplacement(_ replacement: Replacement, limit: Int) -> NodeContact? {
        replacements.insert(replacement, at: 0)
        return replacements.count > limit ? replacements.removeLast().contact : nil
    }

    mutating func takeReplacement(at index: Int) -> Replacement { replacements.remove(at: index) }
}
