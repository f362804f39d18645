package import NIOCore
package import StarlingPrimitives
import StarlingSansIO

/// Counts inbound connections by stage and kind, so that neither floods nor browsers use up the capacity for nodes.
///
///     unvalidated  --handshake completed--+--> openingNodes    --stream opened--> nodes
///     unidentified --protocol named-------+--> openingBrowsers --stream opened--> browsers
package struct ConnectionSlots {
    package enum Pool: Int, CaseIterable, Sendable {
        /// The client hasn't proved its address.
        case unvalidated
        /// The client has answered a Retry, but its ClientHello is incomplete.
        case unidentified
        case openingNodes
        case openingBrowsers
        case nodes
        case browsers
    }

    private struct Usage {
        let limit: QUICLimits.Slots
        var rate: TokenBucket
        var total: Int = 0
        var byAddress: [IPAddress: Int] = [:]
    }

    private let exemptsLAN: Bool
    /// Indexed by `Pool.rawValue`.
    private var pools: [Usage]

    package init(_ limits: QUICLimits) {
        exemptsLAN = limits.exemptsLAN
        pools = Pool.allCases.map { pool in
            let limit: QUICLimits.Slots =
                switch pool {
                case .unvalidated: limits.unvalidated
                case .unidentified: limits.unidentified
                case .openingNodes: limits.openingNodes
                case .openingBrowsers: limits.openingBrowsers
                case .nodes: limits.nodes
                case .browsers: limits.browsers
                }
            return Usage(limit: limit, rate: TokenBucket(perSecond: limit.perSecond))
        }
    }

    func hasCapacity(in pool: Pool, for ip: IPAddress, now: NIODeadline) -> Bool {
        let usage: Usage = pools[pool.rawValue]
        guard usage.total < usage.limit.total, usage.rate.hasToken(now: Instant(uptime: now)) else { return false }
        return (exemptsLAN && ip.isLAN) || usage.byAddress[Self.holder(of: ip), default: 0] < usage.limit.perAddress
    }

    /// Takes a slot, or returns false if there is none for this address.
    package mutating func take(_ pool: Pool, for ip: IPAddress, now: NIODeadline) -> Bool {
        guard hasCapacity(in: pool, for: ip, now: now), pools[pool.rawValue].rate.take(now: Instant(uptime: now)) else {
            return false
        }
        pools[pool.rawValue].total += 1
        pools[pool.rawValue].byAddress[Self.holder(of: ip), default: 0] += 1
        return true
    }

    package mutating func release(_ pool: Pool, for ip: IPAddress) {
        let holder: IPAddress = Self.holder(of: ip)
        guard let count = pools[pool.rawValue].byAddress[holder] else { return }
        pools[pool.rawValue].total -= 1
        pools[pool.rawValue].byAddress[holder] = count > 1 ? count - 1 : nil
    }

    /// One IPv6 host can use all addresses of its /64 prefix.
    private static func holder(of ip: IPAddress) -> IPAddress {
        if case .v6(let high, _) = ip { .v6(high, 0) } else { ip }
    }
}
