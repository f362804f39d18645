import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The state machines, or *sides*, of the protocol versions that a node runs on one port.
struct DiscoverySides: Sendable {
    /// Nodes relayed by others are pinged while fewer pings than this are pending.
    private static let maxVerificationPings: Int = 32

    let versions: DiscoveryVersions
    var v4: DiscoveryV4
    /// Nil unless the node speaks discv5.
    var v5: DiscoveryV5?

    /// - Parameter random: advanced only if discv5 is enabled.
    init(_ versions: DiscoveryVersions, key: PrivateKey, sealV4: any PacketSealV4, random: inout NodeRandom) {
        self.versions = versions
        v4 = DiscoveryV4(key: key, seal: sealV4)
        if versions.contains(.v5) { v5 = DiscoveryV5(key: key, random: random.fork()) }
    }

    mutating func scaleTimeouts(by factor: Int) {
        v4.pings.times.scale = factor
        v5?.calls.times.scale = factor
    }

    /// Passes a datagram to the protocol that it belongs to.
    mutating func receive(
        _ datagram: ArraySlice<UInt8>, from source: Endpoint, as local: LocalNode, limiter: inout IngressLimiter,
        now: Instant
    ) -> DatagramReceipt {
        // discv5 goes first, because it never mistakes a discv4 packet for its own, even in simulations that skip hash
        // checks.
        let receipt = v5?.receive(datagram, from: source, as: local, limiter: &limiter, now: now) ?? .foreign
        guard case .foreign = receipt, versions.contains(.v4) else { return receipt }
        return v4.receive(datagram, from: source, as: local, limiter: &limiter, now: now)
    }

    mutating func ping(
        _ contact: NodeContact, isReturn: Bool = false, by version: DiscoveryVersion, as local: LocalNode, now: Instant
    ) {
        switch version {
        case .v4: v4.ping(contact, isReturn: isReturn, as: local, now: now)
        case .v5: v5?.ping(contact, isReturn: isReturn, as: local, now: now)
        }
    }

    mutating func query(
        _ contact: NodeContact, for kind: QueryKind, by version: DiscoveryVersion, as local: LocalNode, now: Instant
    ) {
        switch version {
        case .v4: v4.query(contact, for: kind, as: local, now: now)
        case .v5: v5?.query(contact, for: kind, as: local, now: now)
        }
    }

    mutating func deadlineReached(as local: LocalNode, now: Instant) {
        v4.deadlineReached(as: local, now: now)
        v5?.deadlineReached(now: now)
    }

    /// The time at which to call `deadlineReached` next; nil if nothing is pending.
    var deadline: Instant? {
        guard let v5 = v5?.deadline else { return v4.deadline }
        return min(v4.deadline ?? .distantFuture, v5)
    }

    /// Whether another relayed node may be pinged. Return pings don't count, because strangers can cause them at will.
    var canVerify: Bool { v4.pings.ownCount + (v5?.calls.ownPingCount ?? 0) < Self.maxVerificationPings }

    var pendingRecordQueryCount: Int { v4.pendingRecordQueryCount + (v5?.calls.recordQueryCount ?? 0) }

    /// All outcomes since the last call, in order. Each call above concerns one side, except for `deadlineReached`.
    mutating func takeOutcomes() -> [(version: DiscoveryVersion, outcome: DiscoveryOutcome)] {
        let outcomes = v4.takeOutcomes().map { (version: DiscoveryVersion.v4, outcome: $0) }
        guard v5?.outcomes.isEmpty == false, let own = v5?.takeOutcomes() else { return outcomes }
        return outcomes + own.map { (version: .v5, outcome: $0) }
    }
}
