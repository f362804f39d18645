import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The known peer addresses of one torrent, and when to dial each.
struct DialList: Sendable {
    enum Source: Hashable, Sendable {
        /// Named by the operator, and so never forgotten during a download.
        case configured
        /// From a tracker or the DHT.
        case lookup
        case peer(IPAddress)
    }

    private struct Entry: Sendable {
        let endpoint: Endpoint
        var source: Source
        var failures: Int = 0
        /// Nil while it is being dialed or is connected.
        var nextDial: Instant?

        /// It has failed so often that only a stalled download dials it.
        var isDormant: Bool { failures >= maxFailures && source != .configured }
    }

    private static let maxEntries: Int = 400
    private static let maxPerPeer: Int = 50
    private static let maxPerLookup: Int = 200
    private static let maxFailures: Int = 4
    /// A torrent dials no more once it has this many peers, to leave room for inbound ones.
    static let targetPeers: Int = 30

    private var entries: [Entry] = []
    private(set) var pendingCount: Int = 0

    var count: Int { entries.count }

    func nextDial(isStalled: Bool) -> Instant? {
        entries.filter { isStalled || !$0.isDormant }.compactMap(\.nextDial).min()
    }

    mutating func add(_ endpoints: [Endpoint], from source: Source, now: Instant) {
        let share: Int =
            source == .configured ? Self.maxEntries : source == .lookup ? Self.maxPerLookup : Self.maxPerPeer
        for endpoint in endpoints.prefix(share) where RelayRules.isUsable(endpoint.ip, port: endpoint.port) {
            if let index = entries.firstIndex(where: { $0.endpoint == endpoint }) {
                if source == .configured { entries[index].source = source }
                if source == .lookup, entries[index].isDormant { entries[index].failures = Self.maxFailures - 1 }
                continue
            }
            // Addresses from peer exchange leave a quarter of the list to the operator and to lookups.
            let capacity: Int = share == Self.maxPerPeer ? Self.maxEntries * 3 / 4 : Self.maxEntries
            let isOverShare: Bool = entries.count { $0.source == source } >= share
            if isOverShare || entries.count >= capacity {
                let index: Int? = entries.firstIndex {
                    $0.source != .configured && $0.nextDial != nil && ($0.failures > 0 || source == .configured)
                        && (!isOverShare || $0.source == source)
                }
                guard let index else { continue }
                entries.remove(at: index)
            }
            entries.append(Entry(endpoint: endpoint, source: source, nextDial: now))
        }
    }

    /// Dials the addresses that are due, as far as the limits allow.
    mutating func dial(beside peers: [TorrentPeer], isStalled: Bool = false, _ resources: inout TorrentResources) {
        let target: Int = min(Self.targetPeers, resources.options.maxPeersPerTorrent)
        for index in entries.indices where entries[index].nextDial.map({ $0 <= resources.now }) == true {
            // Dormant addresses leave half of the pending dials to the others.
            let isBusy = 2 * resources.connections.pendingDials >= resources.options.maxPendingDials
            if entries[index].isDormant, !isStalled || isBusy { continue }
            guard peers.count + pendingCount < target, resources.admits(.dial) else { return }
            let endpoint: Endpoint = entries[index].endpoint
            if peers.contains(where: { $0.listener == endpoint }) || resources.connections.isBanned(endpoint) {
                entries[index].nextDial = resources.now + .seconds(30)
            } else if resources.admits(.address(endpoint.ip)) {
                resources.dial(endpoint)
                entries[index].nextDial = nil
                pendingCount += 1
            }
        }
    }

    /// Reports that a dial has led to a handshake, or has failed.
    mutating func dialEnded() { pendingCount -= 1 }

    /// Schedules the next dial after a dialed connection has ended. One that has carried no data counts as a failure.
    mutating func closed(_ endpoint: Endpoint, wasUseful: Bool, isSeeding: Bool, now: Instant) {
        guard let index = entries.firstIndex(where: { $0.endpoint == endpoint }) else { return }
        // It moves to the end, so that addresses that weren't dialed yet come first.
        var entry: Entry = entries.remove(at: index)
        entry.failures = wasUseful ? 0 : entry.failures + 1
        entry.nextDial =
            now + .seconds(min(entry.isDormant && entry.failures > 10 ? 300 : 60, 1 << min(9, entry.failures)))
        if entry.failures < Self.maxFailures || !isSeeding { entries.append(entry) }
    }

    mutating func remove(_ endpoint: Endpoint) { entries.removeAll { $0.endpoint == endpoint } }
}
