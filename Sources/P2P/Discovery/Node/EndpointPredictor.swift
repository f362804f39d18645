import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Learns this node's external endpoint from *statements*: the endpoints that peers report in their pongs
/// (go-ethereum's `netutil.IPTracker`).
///
/// Each `Subnet` has one vote, for an address of its own family, and at least ten votes within five minutes must agree.
/// Each local host has one vote for a local address, because its network may have only one subnet.
struct EndpointPredictor: Sendable {
    static let window = Duration.seconds(300)
    static let minStatements = 10
    static let maxStatements = 256

    private struct Statement: Sendable {
        /// The local host, or the first address of the subnet.
        let voter: IPAddress
        let endpoint: Endpoint
        let at: Instant
    }

    /// The oldest first.
    private var statements: [Statement] = []

    /// Adds the statement of `host` that our endpoint is `endpoint`.
    mutating func add(_ endpoint: Endpoint, by host: IPAddress, now: Instant) {
        guard endpoint.ip.isV4 == host.isV4, RelayRules.mayRelay(endpoint.ip, from: host), endpoint.port != 0 else {
            return
        }
        let voter = endpoint.ip.isLAN ? host : Subnet(host).first
        statements.removeAll { $0.voter == voter || now - $0.at > Self.window }
        if statements.count == Self.maxStatements { statements.removeFirst() }
        statements.append(Statement(voter: voter, endpoint: endpoint, at: now))
    }

    /// The endpoint with the most votes; nil if it has fewer than ten. In a tie, the first to reach that count wins.
    ///
    /// - Complexity: O(statements).
    func prediction(isV4: Bool) -> Endpoint? {
        var counts: [Endpoint: Int] = [:]
        var best: (endpoint: Endpoint, count: Int)?
        for statement in statements where statement.endpoint.ip.isV4 == isV4 {
            let count = counts[statement.endpoint, default: 0] + 1
            counts[statement.endpoint] = count
            if count > best?.count ?? 0 { best = (statement.endpoint, count) }
        }
        guard let best, best.count >= Self.minStatements else { return nil }
        return best.endpoint
    }
}
