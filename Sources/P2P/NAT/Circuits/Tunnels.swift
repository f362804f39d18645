import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The connections of this node that go through relays.
struct Tunnels: Sendable {
    private static let maxCount = 8
    private static let maxPerRelay = 4

    private(set) var all: [Tunnel] = []
    private var lastNumber: UInt64 = 0
    /// Rate-limits new tunnels, because each costs a key exchange.
    private var byRelay = KeyedRateLimiter<NodeID>(burst: 4, perSecond: 0.1)

    var deadline: Instant? { all.reduce(nil) { .earliest($0, $1.deadline) } }

    subscript(circuit: UInt64, of relay: Peer) -> Tunnel? { all.first { $0.circuit == circuit && $0.relay == relay } }

    /// - Returns: nil if a limit is reached, or the tunnel would be a duplicate.
    mutating func open(
        _ circuit: UInt64, of relay: Peer, to node: NodeID, now: Instant, _ makeConnection: () -> PeerConnection
    ) -> ConnectionID? {
        guard all.count < Self.maxCount, all.count(where: { $0.relay == relay }) < Self.maxPerRelay,
            self[circuit, of: relay] == nil, !all.contains(where: { $0.node == node }),
            byRelay.take(of: relay.id, now: now)
        else { return nil }
        lastNumber += 1
        let id = ConnectionID(relayed: lastNumber)
        all.append(Tunnel(id, relay: relay, circuit: circuit, node: node, makeConnection()))
        return id
    }

    mutating func drainEffects(_ out: inout Outbox<ReachEffect>, now: Instant) {
        all = all.filter { $0.drainEffects(&out, now: now) }
    }
}
