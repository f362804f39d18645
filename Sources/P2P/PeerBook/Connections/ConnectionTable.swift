import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// All connections, including pending ones, and their counts by kind.
///
/// | phase | entered by | next |
/// |---|---|---|
/// | opening | `open` | identified |
/// | identified | `identify`: the key exchange is done | greeted |
/// | greeted | `greet`: Hellos are exchanged | ready |
/// | ready | `makeReady`: the session is open, the connection is a peer and holds a slot | - |
///
/// `close` ends a connection in any phase.
struct ConnectionTable: Sendable {
    struct Link: Sendable {
        enum Phase: Hashable, Sendable {
            /// TCP and key exchange.
            case opening
            /// The remote key is known; Hello isn't exchanged.
            case identified
            /// Hello is exchanged; the session isn't open.
            case greeted
            /// The session is open: the connection is a peer.
            case ready
        }

        /// The step that a pending connection is waiting for. Each stage has its own limit.
        enum Stage: Hashable, Sendable {
            /// The key exchange and Hello.
            case handshake
            /// A capability's handshake, for example `eth`'s Status.
            case session
            /// The key exchange of a connection that is kept only if it is from a trusted or static node.
            case provisional(isExpected: Bool)
            /// Everything until a browser tab's session is open.
            case browser
        }

        let connection: ConnectionID
        let endpoint: Endpoint
        let isInbound: Bool
        /// The node that was dialed, or that has proved its identity.
        var node: NodeID?
        var phase = Phase.opening
        /// When the phase was entered.
        var since: Instant
        let opened: Instant
        var usefulness = Usefulness()
        /// Whether it may be hole-punched. It counts as inbound, although this node may have dialed an address that a
        /// peer reported, so the address isn't penalized until a node has authenticated there.
        var isPunched = false
        /// Set while the connection is provisional. It then counts towards no limit other than that of its queue.
        var deferral: ProvisionalAdmission.Deferral?

        init(connection: ConnectionID, endpoint: Endpoint, isInbound: Bool, node: NodeID? = nil, since: Instant) {
            self.connection = connection
            self.endpoint = endpoint
            self.isInbound = isInbound
            self.node = node
            self.since = since
            opened = since
        }

        /// Whether it goes through a relay. It then has no address, and the relay can delay, alter or close it.
        var isRelayed: Bool { endpoint.ip.isUnspecified }

        /// Whether it counts only towards the limits for browser tabs.
        var isBrowser: Bool { connection.isBrowser }

        /// Nil for a peer.
        var stage: Stage? {
            if isBrowser, phase != .ready { return .browser }
            return switch phase {
            case .opening, .identified: deferral.map { .provisional(isExpected: $0.isExpected) } ?? .handshake
            case .greeted: .session
            case .ready: nil
            }
        }

        /// Whether it has been a peer for `age` or longer.
        func isReady(for age: Duration, now: Instant) -> Bool { phase == .ready && now - since >= age }
    }

    private struct Origin: Hashable {
        let stage: Link.Stage
        let ip: IPAddress
    }

    private var links: [ConnectionID: Link] = [:]
    /// The connections of each node, oldest first: two while both nodes have dialed.
    private var byNode: [NodeID: [ConnectionID]] = [:]
    /// Hosts that have connected recently; nil if there is no throttle.
    private var recentHosts: RecentSet<IPAddress>?

    /// All connections by subnet, except provisional ones and browser tabs.
    private(set) var subnets = PrefixCounter<Subnet>()
    private(set) var browserSubnets: PrefixCounter<Subnet> = PrefixCounter()
    /// Dialed connections by subnet.
    private(set) var dialedSubnets = PrefixCounter<Subnet>()

    private(set) var inboundCount = 0
    private(set) var dialedCount = 0
    /// The browser tabs that hold a slot. They aren't part of `inboundCount` or `peerCount`.
    private(set) var browserCount: Int = 0
    /// Dialed connections that aren't peers yet.
    private(set) var dialingCount = 0
    private(set) var witnesses: Witnesses = .init()
    private var pendingByStage: [Link.Stage: Int] = [:]
    private var pendingByOrigin: [Origin: Int] = [:]

    /// - Parameter inboundThrottle: how long a host must wait between two connections to this node.
    init(inboundThrottle: Duration) {
        recentHosts = inboundThrottle > .zero ? RecentSet(capacity: 8192, lifetime: inboundThrottle) : nil
    }

    var peerCount: Int { inboundCount + dialedCount }

    var all: [Link] { links.values.sorted { $0.connection < $1.connection } }

    subscript(_ connection: ConnectionID) -> Link? { links[connection] }

    /// The peers, ordered by connection.
    var ready: [Link] { links.values.filter { $0.phase == .ready }.sorted { $0.connection < $1.connection } }

    /// The dialed connections in all phases, ordered by connection.
    var dialed: [Link] { links.values.filter { !$0.isInbound }.sorted { $0.connection < $1.connection } }

    /// Whether there is an outbound connection to the address.
    func hasDialed(_ ip: IPAddress) -> Bool { links.values.contains { !$0.isInbound && $0.endpoint.ip == ip } }

    /// The connections of a node, oldest first.
    func links(of node: NodeID) -> [Link] { (byNode[node] ?? []).compactMap { links[$0] } }

    /// Why there is no slot for a connection to the node; nil if there is one.
    func slotRefusal(of id: NodeID, _ link: Link, isStatic: Bool, _ limits: PeerLimits) -> PeerRefusal? {
        // A duplicate that this connection replaces frees its slot.
        let freed: [Link] = links(of: id).filter {
            $0.connection != link.connection && $0.phase == .ready && $0.isBrowser == link.isBrowser
        }
        if link.isBrowser { return browserCount - freed.count >= limits.maxBrowsers ? .tooManyPeers : nil }
        if peerCount - freed.count >= limits.maxPeers { return .tooManyPeers }
        let isInboundFull: Bool = inboundCount - freed.count(where: \.isInbound) >= limits.maxInbound
        return link.isInbound && !isStatic && isInboundFull ? .inboundSlotsFull : nil
    }

    // MARK: Pending inbound connections

    /// Accepted connections that aren't peers yet, the oldest first.
    ///
    /// - Complexity: O(n log n) in the number of connections.
    func pendingInbound(where matches: (Link) -> Bool = { _ in true }) -> [Link] {
        links.values.filter { $0.isInbound && $0.phase != .ready && matches($0) }
            .sorted { ($0.opened, $0.connection) < ($1.opened, $1.connection) }
    }

    /// Narrows the connections to the most represented network group, then subnet, then IP address. Keeps their order.
    static func mostCrowded(of links: [Link]) -> [Link] {
        var crowd: [Link] = Self.largestGroup(of: links) { NetworkGroup($0.endpoint.ip) }
        crowd = Self.largestGroup(of: crowd) { Subnet($0.endpoint.ip) }
        return Self.largestGroup(of: crowd) { $0.endpoint.ip }
    }

    /// On a tie, returns the group with the oldest member.
    private static func largestGroup<Key: Hashable>(of links: [Link], by key: (Link) -> Key) -> [Link] {
        let sizes = Dictionary(links.map { (key($0), 1) }, uniquingKeysWith: +)
        let largest = sizes.values.max()
        guard let first = links.first(where: { sizes[key($0)] == largest }) else { return [] }
        return links.filter { key($0) == key(first) }
    }

    func pendingInboundCount(in stage: Link.Stage) -> Int { pendingByStage[stage] ?? 0 }

    func pendingInboundCount(in stage: Link.Stage, from ip: IPAddress) -> Int {
        pendingByOrigin[Origin(stage: stage, ip: ip)] ?? 0
    }

    /// Whether the host has connected too recently to connect again. Local networks are exempt.
    func isThrottled(_ ip: IPAddress) -> Bool { !ip.isLAN && recentHosts?.contains(ip.host) == true }

    /// Forgets the hosts that may connect again.
    mutating func expireRecentHosts(now: Instant) { recentHosts?.expire(now) }

    // MARK: Transitions

    mutating func open(_ link: Link) {
        guard links.updateValue(link, forKey: link.connection) == nil else { return }
        let ip = link.endpoint.ip
        if let node = link.node { byNode[node, default: []].append(link.connection) }
        if link.isInbound {
            let startsThrottle: Bool =
                !ip.isLAN && !link.isRelayed && !link.isPunched && !link.isBrowser && link.deferral == nil
            if startsThrottle { recentHosts?.insert(ip.host, now: link.opened) }
        } else {
            dialedSubnets.add(ip)
        }
        count(link, 1)
    }

    mutating func identify(_ connection: ConnectionID, as node: NodeID, now: Instant) {
        guard var link = links[connection] else { return }
        if link.node == nil { byNode[node, default: []].append(connection) }
        count(link, -1)
        link.node = node
        link.phase = .identified
        link.since = now
        link.deferral = nil
        links[connection] = link
        count(link, 1)
    }

    /// Moves a connection whose key exchange isn't done to a provisional queue.
    mutating func makeProvisional(_ connection: ConnectionID, _ deferral: ProvisionalAdmission.Deferral) {
        guard var link = links[connection] else { return }
        count(link, -1)
        link.deferral = deferral
        links[connection] = link
        count(link, 1)
    }

    mutating func greet(_ connection: ConnectionID, now: Instant) { enter(.greeted, connection, now: now) }

    mutating func makeReady(_ connection: ConnectionID, now: Instant) { enter(.ready, connection, now: now) }

    private mutating func enter(_ phase: Link.Phase, _ connection: ConnectionID, now: Instant) {
        guard var link = links[connection], link.phase != phase else { return }
        count(link, -1)
        link.phase = phase
        link.since = now
        links[connection] = link
        count(link, 1)
        if phase == .ready, let node = link.node { witnesses.accepted(by: node, at: link.endpoint) }
    }

    /// Removes a connection; nil if it is unknown.
    @discardableResult
    mutating func close(_ connection: ConnectionID, _ cause: CloseCause? = nil) -> Link? {
        guard let link = links.removeValue(forKey: connection) else { return nil }
        count(link, -1)
        if !link.isInbound { dialedSubnets.remove(link.endpoint.ip) }
        if let node = link.node {
            byNode[node]?.removeAll { $0 == connection }
            if byNode[node]?.isEmpty == true { byNode[node] = nil }
            if cause == .remote(.alreadyConnected), !link.isInbound, byNode[node] == nil {
                witnesses.refused(by: node, at: link.endpoint)
            }
        }
        return link
    }

    mutating func updateUsefulness(of connection: ConnectionID, _ change: (inout Usefulness) -> Void) {
        guard var link = links[connection] else { return }
        change(&link.usefulness)
        links[connection] = link
    }

    private mutating func count(_ link: Link, _ change: Int) {
        if link.isBrowser {
            if change > 0 { browserSubnets.add(link.endpoint.ip) } else { browserSubnets.remove(link.endpoint.ip) }
        } else if link.deferral == nil {
            if change > 0 { subnets.add(link.endpoint.ip) } else { subnets.remove(link.endpoint.ip) }
        }
        switch (link.stage, link.isInbound) {
        case (nil, true) where link.isBrowser: browserCount += change
        case (nil, true): inboundCount += change
        case (nil, false): dialedCount += change
        case (let stage?, true):
            pendingByStage[stage, default: 0] += change
            let origin = Origin(stage: stage, ip: link.endpoint.ip)
            let rest = (pendingByOrigin[origin] ?? 0) + change
            pendingByOrigin[origin] = rest > 0 ? rest : nil
        case (_?, false): dialingCount += change
        }
    }
}

extension IPAddress {
    /// The address itself for IPv4, the first one of its /64 for IPv6: one host can use all addresses of a /64.
    var host: IPAddress {
        switch self {
        case .v4: self
        case .v6(let high, _): .v6(high, 0)
        }
    }
}
