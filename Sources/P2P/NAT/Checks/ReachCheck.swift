import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Checks whether this node is publicly reachable in one address family.
///
/// Only an inbound connection proves reachability. Responses alone can at most convince the node that it is
/// unreachable, which makes it dial more peers.
struct ReachCheck: Sendable {
    /// The local information that a check needs.
    struct LocalState {
        /// The TCP port that it announces.
        let port: UInt16
        /// Whether it has dialed an address recently. Some NATs admit only such addresses.
        let hasContacted: (IPAddress) -> Bool
        /// Whether an address belongs to this host, or was supplied by the operator or the router.
        let isOwn: (IPAddress) -> Bool
    }

    private struct Probe: Sendable {
        let responder: NodeContact
        /// The address that the responder says it will dial.
        var reportedIP: IPAddress?
        var hasArrived = false
    }

    private static let maxResponders = 16
    private static let probesPerRound = 3
    private static let interval = Duration.seconds(600)

    private let timeout: Duration
    private(set) var verdict: Reachability
    /// An address on which two dial-backs agree, until the owner takes it. A single responder could report any address.
    var confirmed: IPAddress?
    private var hasConfirmed: Bool = false
    /// The nodes that offer dial-backs, one per subnet, the newest last.
    private var responders: [NodeContact] = []
    private var probes: [Probe] = []
    /// When the current round of probes times out, or the next one starts.
    private var due: Instant?
    /// The number of consecutive rounds without a verdict.
    private var failures = 0

    init(_ family: AddressFamilies, timeoutScale: Int = 1) {
        verdict = Reachability(family: family)
        timeout = .seconds(4) * timeoutScale
    }

    var deadline: Instant? { responders.isEmpty ? nil : due }

    mutating func add(_ responder: NodeContact, now: Instant) {
        guard !responder.ip.isLAN else { return }
        responders.removeAll { Subnet($0.ip) == Subnet(responder.ip) }
        responders = responders.suffix(Self.maxResponders - 1) + [responder]
        // Wait a second for discovery to find more responders.
        if due == nil { due = now + .seconds(1) }
    }

    /// Discards the verdict and checks again, because the node's address may have changed.
    mutating func restart(now: Instant) {
        (verdict, probes, failures) = (Reachability(family: verdict.family), [], 0)
        hasConfirmed = false
        due = now + .seconds(1)
    }

    /// Concludes the current round of probes, or starts a new one.
    ///
    /// - Returns: the nodes to send a dial-back request to.
    mutating func deadlineReached(_ local: LocalState, random: inout NodeRandom, now: Instant) -> [NodeContact] {
        guard let deadline, deadline <= now else { return [] }
        guard probes.isEmpty else {
            conclude(local, now: now)
            return []
        }
        let shuffled = responders.shuffled(using: &random)
        let ordered = shuffled.filter { !local.hasContacted($0.ip) } + shuffled.filter { local.hasContacted($0.ip) }
        probes = ordered.prefix(Self.probesPerRound).map { Probe(responder: $0) }
        due = now + timeout
        return probes.map(\.responder)
    }

    mutating func answered(by id: NodeID, reporting ip: IPAddress?) {
        guard let index = probes.firstIndex(where: { $0.responder.id == id }), let ip,
            verdict.family.contains(ip), RelayRules.mayRelay(ip, from: probes[index].responder.ip)
        else { return }
        probes[index].reportedIP = ip
    }

    /// Handles an inbound connection.
    ///
    /// - Parameter announced: the endpoint in this node's record.
    /// - Returns: whether it is a dial-back rather than a peer connection. Peers dial from their listening port, which
    ///   a NAT may map to the same port as in discovery.
    mutating func accepted(from source: Endpoint, announced: Endpoint?, _ local: LocalState, now: Instant) -> Bool {
        if let index = probes.firstIndex(where: {
            $0.responder.ip == source.ip && ![$0.responder.tcpPort, $0.responder.udpPort].contains(source.port)
        }),
            !probes[index].hasArrived
        {
            probes[index].hasArrived = true
            return true
        }
        guard probes.isEmpty, !source.ip.isLAN, !local.hasContacted(source.ip) else { return false }
        verdict.isReachable = true
        verdict.endpoint = announced ?? verdict.endpoint
        // Only dial-backs confirm the address, so inbound connections must not postpone them indefinitely.
        due = min(hasConfirmed ? .distantFuture : due ?? .distantFuture, now + Self.interval)
        return false
    }

    private mutating func conclude(_ local: LocalState, now: Instant) {
        defer { probes = [] }
        let arrivals = probes.filter(\.hasArrived).compactMap(\.reportedIP)
        confirmed = arrivals.first { ip in arrivals.count { $0 == ip } > 1 }
        hasConfirmed = confirmed != nil
        let reportedIPs = probes.compactMap(\.reportedIP)
        let proof = probes.first { probe in
            probe.hasArrived
                && (!local.hasContacted(probe.responder.ip) || probe.reportedIP.map(local.isOwn) == true)
        }
        let hasFailed = !probes.contains(where: \.hasArrived) && reportedIPs.count >= min(2, probes.count)
        guard proof != nil || hasFailed else {
            due = now + min(.seconds(15 << min(failures, 6)), Self.interval)
            failures += 1
            return
        }
        verdict.isReachable = proof != nil
        verdict.endpoint = (proof?.reportedIP ?? reportedIPs.first).map { Endpoint(ip: $0, port: local.port) }
        (due, failures) = (now + Self.interval, 0)
    }
}
