import StarlingPrimitives
import StarlingSansIO

/// Whether there is capacity for one more pending inbound connection.
enum PendingCapacity {
    case free
    /// Another connection is evicted. Otherwise the newcomer would be refused with this reason.
    case replacing(ConnectionTable.Link, InboundRefusal)
    case none(InboundRefusal)

    /// The oldest pending connection of the most represented network group is evicted. A newcomer from the same group
    /// can evict it only after `PeerLimits.handshakeGrace`, so that a burst of honest nodes doesn't evict its own
    /// members.
    ///
    /// - Parameter isExempt: whether a node is trusted or static. Its connections are never evicted.
    init(
        for ip: IPAddress, in stage: ConnectionTable.Link.Stage, _ connections: ConnectionTable, _ limits: PeerLimits,
        now: Instant, isExempt: (NodeID) -> Bool
    ) {
        func evictable(_ matches: (ConnectionTable.Link) -> Bool) -> [ConnectionTable.Link] {
            connections.pendingInbound {
                $0.deferral == nil && $0.isBrowser == (stage == .browser) && matches($0)
                    && $0.node.map(isExempt) != true
            }
        }
        let refusal: InboundRefusal
        let victims: [ConnectionTable.Link]
        let limit: Int = stage == .session ? limits.maxPendingSessions : limits.maxPendingInbound
        let isSubnetFull: Bool =
            switch stage {
            case .handshake: connections.subnets.count(of: ip) >= limits.maxPeersPerSubnet
            case .browser: connections.browserSubnets.count(of: ip) >= limits.maxBrowsersPerSubnet
            // After Hello, the newcomer itself is already counted in its subnet.
            case .session, .provisional: false
            }
        if connections.pendingInboundCount(in: stage, from: ip) >= limits.maxPendingInboundPerAddress {
            refusal = .tooManyPendingFromAddress
            victims = evictable { $0.stage == stage && $0.endpoint.ip == ip }
        } else if isSubnetFull, !ip.isLAN {
            refusal = .subnetFull
            victims = evictable { Subnet($0.endpoint.ip) == Subnet(ip) }
        } else if connections.pendingInboundCount(in: stage) >= limit {
            refusal = .tooManyPending
            victims = ConnectionTable.mostCrowded(of: evictable { $0.stage == stage })
        } else {
            self = .free
            return
        }
        guard let victim = victims.first else {
            self = .none(refusal)
            return
        }
        let began: Instant = stage == .session ? victim.since : victim.opened
        let isSafe: Bool = NetworkGroup(ip) == NetworkGroup(victim.endpoint.ip) && now - began < limits.handshakeGrace
        self = isSafe ? .none(refusal) : .replacing(victim, refusal)
    }

    /// The connection to evict before another one enters a queue of `ProvisionalAdmission`; nil if there is capacity.
    ///
    /// There is no grace period: with one, a steady flood from a trusted node's own address would keep it out.
    static func provisionalVictim(
        isExpected: Bool, _ connections: ConnectionTable, capacity: Int
    ) -> ConnectionTable.Link? {
        let stage: ConnectionTable.Link.Stage = .provisional(isExpected: isExpected)
        guard connections.pendingInboundCount(in: stage) >= capacity else { return nil }
        return ConnectionTable.mostCrowded(of: connections.pendingInbound { $0.stage == stage }).first
    }
}
