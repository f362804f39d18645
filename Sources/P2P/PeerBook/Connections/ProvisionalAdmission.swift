import StarlingPrimitives
import StarlingSansIO

/// Decides which connections may complete the key exchange although a limit on their address would refuse them.
///
/// Trusted and static nodes are exempt from those limits, but the node id is known only after the key exchange, and
/// the source address may differ from the one in the node's URL. So the refusal is deferred: it is dropped if the id
/// is that of a trusted or static node, and applied otherwise.
///
/// Such connections wait in two bounded queues (`PendingCapacity`). One is for *expected* hosts, where a trusted or
/// static node is configured or was seen, so that a flood from elsewhere can't displace them. Any other host has a
/// budget of key exchanges, which takes the place of the throttle in limiting the CPU time that it can use.
struct ProvisionalAdmission: Sendable {
    /// A refusal that waits for the node id.
    struct Deferral: Hashable, Sendable {
        let refusal: InboundRefusal
        let isExpected: Bool
    }

    /// The maximum number of hosts remembered for one node; the least recently used one is dropped.
    private static let maxHostsPerNode: Int = 8
    /// The maximum number of hosts with a budget. Beyond it, all budgets are reset.
    private static let maxBudgets: Int = 8192
    private static let burst: Double = 16
    private static let handshakesPerSecond: Double = 1

    private var hostsByNode: [NodeID: [IPAddress]] = [:]
    /// The number of nodes that are expected at each host.
    private var expected: [IPAddress: Int] = [:]
    private var budgets: [IPAddress: TokenBucket] = [:]

    /// The capacity of each queue: all trusted and static nodes can connect at once, up to a fixed bound.
    static func queueCapacity(operatorPeers: Int) -> Int { min(16 + 2 * operatorPeers, 64) }

    /// Records an address that a trusted or static node may connect from.
    mutating func expect(_ id: NodeID, at ip: IPAddress) {
        guard !ip.isUnspecified else { return }
        let hosts: [IPAddress] = (hostsByNode[id] ?? []).filter { $0 != ip.host }.suffix(Self.maxHostsPerNode - 1)
        forget(id)
        hostsByNode[id] = hosts + [ip.host]
        for host in hosts + [ip.host] { expected[host, default: 0] += 1 }
    }

    /// Forgets the addresses of a node that is no longer trusted or static.
    mutating func forget(_ id: NodeID) {
        for host in hostsByNode.removeValue(forKey: id) ?? [] {
            expected[host] = expected[host].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
    }

    /// Returns the deferral for a connection from the address; nil if the host has used up its budget.
    func deferral(of refusal: InboundRefusal, from ip: IPAddress, now: Instant) -> Deferral? {
        if expected[ip.host] != nil { return Deferral(refusal: refusal, isExpected: true) }
        var budget: TokenBucket? = budgets[ip.host]
        return budget?.take(now: now) == false ? nil : Deferral(refusal: refusal, isExpected: false)
    }

    /// Charges a host for a key exchange, successful or not. Silent connections cost no CPU time, and are free.
    mutating func chargeHandshake(to ip: IPAddress, now: Instant) {
        guard !ip.isLAN, expected[ip.host] == nil else { return }
        if budgets[ip.host] == nil, budgets.count >= Self.maxBudgets { budgets = [:] }
        let full: TokenBucket = TokenBucket(burst: Self.burst, perSecond: Self.handshakesPerSecond, now: now)
        _ = budgets[ip.host, default: full].take(now: now)
    }
}
