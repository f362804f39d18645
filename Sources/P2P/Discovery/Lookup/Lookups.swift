import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// This node's lookups, and the nodes that they start from. One lookup per protocol version runs at a time, all with
/// the same target.
struct Lookups: Sendable {
    static let maxSeeds = 256
    static let maxSilent = 16
    /// The maximum number of silent entry points that are pinged at a time.
    static let maxEntryPings: Int = 3
    /// How long a node stays in `silent`.
    static let silentLifetime = Duration.seconds(24 * 3600)

    var schedule: LookupSchedule
    var searches: NodeSearches = .init()
    /// The node that the running lookups search for; nil if they are scheduled ones.
    private(set) var searchedID: NodeID?
    /// Whether the first lookup has ended. Before that, no node is added to the table because it contacted us, so that
    /// an attacker who waits for our restart can't fill the table first.
    private(set) var isInitialised = false
    private let bootnodes: [NodeContact]
    private var seeds: [NodeContact] = []
    /// Nodes that once responded and no longer do.
    private var silent: [(contact: NodeContact, since: Instant)] = []
    private var current: [Running] = []
    /// Whether a node was verified for the first time since the last lookup.
    private var hasFoundNew = false

    private struct Running: Sendable {
        var lookup: Lookup
        let target: PublicKey
        let version: DiscoveryVersion
    }

    init(bootnodes: [NodeContact], localID: NodeID, now: Instant) {
        self.bootnodes = bootnodes.filter { $0.id != localID }
        schedule = LookupSchedule(now: now)
    }

    /// The *entry points*: bootnodes and seeds. Lookups start from them when the table is empty, and at each refresh.
    var entryPoints: [NodeContact] { bootnodes + seeds }

    /// The nodes that may lead out of a network partition: the entry points, and nodes that have stopped responding.
    var waysOut: [NodeContact] { entryPoints + silent.map(\.contact) }

    /// When to ping the unresponsive nodes of `waysOut`; nil if `waysOut` is empty, or if the table isn't sparse.
    func entryDeadline(liveCount: Int) -> Instant? {
        let hasNone = bootnodes.isEmpty && seeds.isEmpty && silent.isEmpty
        return liveCount < LookupSchedule.sparseCount && !hasNone ? schedule.entry : nil
    }

    /// Returns up to `maxEntryPings` nodes of `waysOut` that aren't live, if the table is sparse and a ping is due.
    ///
    /// During a network partition, the nodes on each side soon know only each other, so lookups never leave that side.
    /// Only these pings reconnect the sides afterwards. A node of a large network knows enough others, so it doesn't
    /// burden its bootnodes.
    mutating func takeEntryPointsToPing(_ table: KademliaTable, now: Instant, random: inout NodeRandom) -> [NodeContact]
    {
        guard let due = entryDeadline(liveCount: table.liveCount), due <= now else { return [] }
        schedule.entryPointsPinged(now: now, random: &random)
        let silent = waysOut.filter { table[$0.id]?.isLive != true }
        return Array(silent.shuffled(using: &random).prefix(Self.maxEntryPings))
    }

    /// Records that a node has stopped responding. A full list evicts a random member, so that an attacker can't
    /// reliably flush it with short-lived nodes.
    mutating func lost(_ contact: NodeContact, now: Instant, random: inout NodeRandom) {
        silent.removeAll { $0.contact.id == contact.id || now - $0.since > Self.silentLifetime }
        if silent.count == Self.maxSilent { silent.remove(at: Int.random(in: 0..<Self.maxSilent, using: &random)) }
        silent.append((contact, now))
    }

    /// Records that a node responds again.
    mutating func regained(_ id: NodeID) { silent.removeAll { $0.contact.id == id } }

    /// Whether a bootnode or seed has this endpoint.
    ///
    /// - Complexity: O(entry points), some hundreds at most.
    func isEntryPoint(_ endpoint: Endpoint) -> Bool {
        bootnodes.contains { $0.udpEndpoint == endpoint } || seeds.contains { $0.udpEndpoint == endpoint }
    }

    /// Whether a contact is an entry point that isn't live, while the first lookup has left the table sparse.
    func needsEntryPoint(_ contact: NodeContact, _ table: KademliaTable) -> Bool {
        isInitialised && table.liveCount < LookupSchedule.sparseCount && table[contact.id]?.isLive != true
            && isEntryPoint(contact.udpEndpoint)
    }

    /// The time at which the next lookup begins; `distantFuture` during one.
    var deadline: Instant {
        guard current.isEmpty else { return .distantFuture }
        return searches.queue.isEmpty ? schedule.next : Instant(nanoseconds: .min)
    }

    /// Adds contacts to start from, of which the latest 256 are kept.
    mutating func seed(_ contacts: [NodeContact], localID: NodeID) {
        let ids = Set(contacts.map(\.id))
        seeds.removeAll { ids.contains($0.id) }
        seeds = (seeds + contacts.filter { $0.id != localID }).suffix(Self.maxSeeds)
        schedule.seeded()
    }

    /// Skips the startup phase, as `LookupSchedule.settle` does.
    mutating func settle(now: Instant, random: inout NodeRandom) {
        isInitialised = true
        schedule.settle(now: now, random: &random)
    }

    /// Begins lookups of the node id of `target`. discv4 sends the key itself, discv5 distances.
    mutating func begin(_ target: PublicKey, by versions: DiscoveryVersions, from table: KademliaTable) {
        let id = searchedID ?? target.nodeID
        current = versions.all.map { version in
            let start = table.closest(to: id, count: Lookup.resultCount, by: version)
            return Running(
                lookup: Lookup(target: id, localID: table.localID, start: start), target: target, version: version)
        }
    }

    /// Begins the scheduled lookups. Hurried ones (`LookupSchedule.isHurried`) only sample the network, with three hops
    /// from random live entries. A complete lookup finds few new nodes per query: it starts at the same entries as
    /// earlier ones, and its last queries all return the target's neighbours.
    mutating func beginScheduled(
        _ target: PublicKey, by versions: DiscoveryVersions, from table: KademliaTable, random: inout NodeRandom
    ) {
        guard schedule.isHurried, target.nodeID != table.localID else {
            return begin(target, by: versions, from: table)
        }
        current = versions.all.map { version in
            let live = table.entries.filter { $0.liveVersions.contains(version) }
            let start = (0..<Lookup.alpha).compactMap { _ in live.randomElement(using: &random)?.contact }
            var lookup = Lookup(target: target.nodeID, localID: table.localID, start: start)
            lookup.queryLimit = 3 * Lookup.alpha
            return Running(lookup: lookup, target: target, version: version)
        }
    }

    /// Begins the lookups of the next node in `searches`.
    mutating func beginSearch(by versions: DiscoveryVersions, from table: KademliaTable, random: inout NodeRandom) {
        guard let id = searches.popFirst(), let key = NodeSearches.key(near: id, random: &random) else { return }
        searchedID = id
        begin(key, by: versions, from: table)
    }

    /// The next query of a lookup: the node to send it to, the target and the version; nil if none is to be sent now.
    ///
    /// Strangers other than entry points are skipped, because they could replay a signed discv4 query to other members.
    mutating func nextQuery(among members: MemberFilter) -> (
        contact: NodeContact, kind: QueryKind, version: DiscoveryVersion
    )? {
        for index in current.indices {
            while let contact = current[index].lookup.next() {
                guard members.allows(contact.id, at: contact.ip) || isEntryPoint(contact.udpEndpoint) else {
                    current[index].lookup.ended(contact.id)
                    continue
                }
                return (contact, .nodes(target: current[index].target, exactID: searchedID), current[index].version)
            }
        }
        return nil
    }

    /// Reports nodes from a response.
    mutating func received(_ contacts: [NodeContact], by version: DiscoveryVersion) {
        for index in current.indices where current[index].version == version {
            current[index].lookup.received(contacts)
        }
    }

    /// Reports the end of the query to a node.
    mutating func queryEnded(_ id: NodeID, by version: DiscoveryVersion) {
        for index in current.indices where current[index].version == version { current[index].lookup.ended(id) }
    }

    /// Reports that a node was verified for the first time.
    mutating func discovered(liveCount: Int, now: Instant, random: inout NodeRandom) {
        hasFoundNew = true
        schedule.discovered(liveCount: liveCount, now: now, random: &random)
    }

    /// Ends the lookups if no query is pending or left, and schedules the next ones. Returns whether they have ended.
    mutating func endIfFinished(liveCount: Int, now: Instant, random: inout NodeRandom) -> Bool {
        guard !current.isEmpty, current.allSatisfy(\.lookup.isFinished) else { return false }
        current = []
        // A search must not postpone the scheduled lookups.
        guard searchedID.take() == nil else { return true }
        isInitialised = true
        schedule.lookupEnded(foundNew: hasFoundNew, liveCount: liveCount, now: now, random: &random)
        hasFoundNew = false
        return true
    }
}
