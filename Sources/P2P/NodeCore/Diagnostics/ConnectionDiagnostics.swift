import StarlingDevP2P
import StarlingEthCrypto
package import StarlingNodeRecord
package import StarlingPeerBook
package import StarlingPrimitives
package import StarlingSansIO

/// Explains to the operator why a node can't connect: the cause, then the remedy.
///
/// A driver owns it, because only the driver knows why a dial failed. It warns about each static or trusted node, and
/// about causes that affect all dials, such as the proxy. Failed dials to discovered nodes are normal, so they only
/// contribute to `localCauses`. Its state is bounded by the number of static and trusted nodes.
package struct ConnectionDiagnostics: Sendable {
    private struct Failure: Sendable {
        var obstacle: Obstacle
        /// When the run of failures began.
        let since: Instant
        var last: Instant
        var isSessionRefusal: Bool = false
    }

    private struct WarningKey: Hashable {
        let node: NodeID?
        let remedy: String
    }

    private struct Problem {
        let key: WarningKey
        let text: String
        /// The earliest time for the first warning.
        let due: Instant
    }

    private struct Reminder: Sendable {
        var next: Instant
        /// The time between the last warning and the next; nil before the first.
        var interval: Duration?
    }

    /// How long a transient cause must last before the warning: the nodes of a network rarely start at the same time.
    private static let gracePeriod: Duration = .seconds(10)
    /// The time after which a failure expires unless it recurs.
    private static let failureLifetime: Duration = Obstacles.window
    /// The time until a warning is repeated. It doubles up to `maxInterval`.
    private static let initialInterval: Duration = .seconds(300)
    private static let maxInterval: Duration = .seconds(3600)
    /// The reasons with which a node refuses another one that has dialed it (`PeerRefusal.reason`).
    private static let refusals: [DisconnectReason] = [.tooManyPeers, .alreadyConnected, .uselessPeer]

    /// The address that the node's sockets are bound to.
    private let bound: IPAddress?
    /// The latest failure of each static or trusted node that isn't connected.
    private var failures: [NodeID: Failure] = [:]
    /// The failures of any dial whose cause is local or the proxy, by remedy.
    private var localFailures: [String: Failure] = [:]
    private var reminders: [WarningKey: Reminder] = [:]

    /// The causes on this node's side that may explain why it has no peers, as of the last call of `warnings`.
    package private(set) var localCauses: [String] = []

    package init(bound: IPAddress?) { self.bound = bound }

    /// Returns the warning for a static node that has this node's own id; nil for any other node.
    package static func ownIDWarning(for node: NodeReference, in core: NodeCore) -> String? {
        guard node.publicKey == core.configuration.key.publicKey else { return nil }
        return "static node \(node.publicKey.nodeID.short) has this node's own id, so it isn't dialed; give the other "
            + "node's enode URL, and if the key was copied, give each node a key of its own"
    }

    /// Returns the same warning for the configuration. Nodes often share one list that includes themselves, so it is
    /// nil if the list has this node's id once, and other nodes too.
    package static func ownIDWarning(in core: NodeCore) -> String? {
        let nodes = core.configuration.staticPeers
        let warnings = nodes.compactMap { ownIDWarning(for: $0, in: core) }
        return warnings.count == 1 && nodes.count > 1 ? nil : warnings.first
    }

    /// Records why the driver couldn't open a TCP connection.
    package mutating func dialFailed(to id: NodeID, _ obstacle: Obstacle, in core: NodeCore, now: Instant) {
        if obstacle.scope != .proxy { clearProxyFailures() }
        if obstacle.scope == .proxy || obstacle.scope == .local {
            localFailures[obstacle.remedy] = Failure(obstacle: obstacle, since: now, last: now)
        }
        if obstacle.scope == .proxy {
            failures[id] = nil
        } else if core.peers.isOperatorPeer(id) {
            record(obstacle, of: id, now: now)
        }
    }

    /// The latest reason why a static or trusted node isn't connected; nil if no attempt has failed since `start`.
    package func obstacle(for id: NodeID, since start: Instant) -> Obstacle? {
        if let failure = failures[id], failure.last >= start { return failure.obstacle }
        return localFailures.values.filter { $0.obstacle.scope == .proxy }.max { $0.last < $1.last }?.obstacle
    }

    /// Records a decision of the peer book.
    package mutating func record(_ event: PeerEvent, in core: NodeCore, now: Instant) {
        switch event {
        case .connected(let id, let isInbound):
            failures[id] = nil
            if !isInbound { localFailures = [:] }
        case .handshakeEnded(_, let id?, let isInbound, let cause):
            if !isInbound { clearProxyFailures() }
            // A connection that ends without a reason says nothing about the URL if the other node has dialed.
            if isInbound, cause == .network || cause.offence == .handshakeTimeout { return }
            // A refused session is the real cause of the end of its connection, and of the other node's refusals
            // afterwards, because that node penalizes this one too.
            if let known = failures[id], known.isSessionRefusal {
                if now - known.last < .seconds(3) || cause == .remote(.uselessPeer) { return }
            }
            if core.peers.isOperatorPeer(id), let obstacle = event.obstacle { record(obstacle, of: id, now: now) }
        // A node sends Hello before it decides on a peer. Without a further handshake, its refusal arrives in an open session.
        case .disconnected(let id, .remote(let reason?)) where Self.refusals.contains(reason):
            guard core.peers.isOperatorPeer(id), failures[id]?.isSessionRefusal != true else { return }
            record(.refusal(reason), of: id, now: now)
        case .refused(let id, _), .sessionRefused(let id, _, _):
            guard core.peers.isOperatorPeer(id), let obstacle = event.obstacle else { return }
            record(obstacle, of: id, now: now)
            failures[id]?.isSessionRefusal = event.kind == .sessionRefused
        default: break
        }
    }

    /// Returns the warnings that are due. Call it about once a second.
    ///
    /// - Parameter hasRoute: whether this machine has a route to an address.
    /// - Complexity: O(n log n) in the number of static nodes, plus the number of connections.
    package mutating func warnings(for core: NodeCore, now: Instant, hasRoute: (IPAddress) -> Bool) -> [String] {
        let connected = Set(core.connections.values.compactMap(\.peer?.id))
        failures = failures.filter {
            core.peers.isOperatorPeer($0.key) && !connected.contains($0.key)
                && now - $0.value.last < Self.failureLifetime
        }
        localFailures = localFailures.filter { now - $0.value.last < Self.failureLifetime }
        let check = ConfigurationCheck(core: core, bound: bound)
        let own = localFailures.sorted { $0.key < $1.key }.map(\.value.obstacle)
        var problems = own.filter { $0.scope == .proxy }.map {
            Problem(key: WarningKey(node: nil, remedy: $0.remedy), text: $0.text, due: now)
        }
        localCauses = (check.causesOfNoPeers + own).map(\.text)
        if let obstacle = check.unreachableBootnodes(hasRoute: hasRoute) {
            let text = "discovery can't reach any bootnode: \(obstacle.text)"
            problems.append(
                Problem(key: WarningKey(node: nil, remedy: obstacle.remedy), text: text, due: now + Self.gracePeriod))
            localCauses.append(text)
        }
        problems += peerProblems(check, connected: connected, now: now)
        return dueWarnings(problems, now: now)
    }

    private mutating func record(_ obstacle: Obstacle, of id: NodeID, now: Instant) {
        failures[id] = Failure(obstacle: obstacle, since: failures[id]?.since ?? now, last: now)
    }

    private mutating func clearProxyFailures() {
        localFailures = localFailures.filter { $0.value.obstacle.scope != .proxy }
    }

    private func peerProblems(_ check: ConfigurationCheck, connected: Set<NodeID>, now: Instant) -> [Problem] {
        let core = check.core
        var problems: [Problem] = []
        var rest = failures
        func add(_ obstacle: Obstacle, of id: NodeID, _ subject: String, since: Instant, hasGrace: Bool) {
            problems.append(
                Problem(
                    key: WarningKey(node: id, remedy: obstacle.remedy),
                    text: "can't connect to \(subject): \(obstacle.text)",
                    due: hasGrace ? since + Self.gracePeriod : now))
        }
        let names = core.dns.hosts.names(.staticPeer)
        for contact in core.peers.staticContacts where !connected.contains(contact.id) {
            let host = names.first { $0.url.publicKey == contact.publicKey }?.host
            let address = host.map { "\($0):\(contact.tcpPort)" } ?? "\(contact.tcpEndpoint)"
            let subject = "static node \(contact.id.short) at \(address)"
            let failure = rest.removeValue(forKey: contact.id)
            if let obstacle = check.missingSlot(for: contact.id) ?? check.refusal(of: contact.id) {
                add(obstacle, of: contact.id, subject, since: now, hasGrace: core.configuration.maxPeers > 0)
            } else if let failure {
                let obstacle = check.ownAddress(contact.tcpEndpoint) ?? failure.obstacle
                add(obstacle, of: contact.id, subject, since: failure.since, hasGrace: obstacle.scope == .transient)
            }
        }
        for (id, failure) in rest.sorted(by: { $0.key < $1.key }) {
            let subject = "\(core.peers.isTrusted(id) ? "trusted" : "static") node \(id.short)"
            add(failure.obstacle, of: id, subject, since: failure.since, hasGrace: failure.obstacle.scope == .transient)
        }
        return problems
    }

    private mutating func dueWarnings(_ problems: [Problem], now: Instant) -> [String] {
        let current = Set(problems.map(\.key))
        // An intermittent cause stays muted until its reminder is due.
        reminders = reminders.filter { current.contains($0.key) || $0.value.interval != nil && $0.value.next > now }
        var warnings: [String] = []
        for problem in problems {
            var reminder = reminders[problem.key] ?? Reminder(next: problem.due)
            if reminder.next <= now {
                let interval = reminder.interval.map { min($0 * 2, Self.maxInterval) } ?? Self.initialInterval
                reminder = Reminder(next: now + interval, interval: interval)
                warnings.append(problem.text)
            }
            reminders[problem.key] = reminder
        }
        return warnings
    }
}
