import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

/// The reasons why nodes that were tried recently aren't peers, with the number of nodes, the most frequent first.
/// Each node counts once, for its latest reason. But the end of a connection doesn't replace a more specific reason,
/// such as a refused session.
struct Obstacles {
    static let window = Duration.seconds(300)

    let counts: [(reason: String, count: Int)]
    /// The remedy for the most frequent reason.
    let remedy: String?

    init(_ journal: PeerJournal, now: Instant) {
        var reasons: [Subject: (obstacle: Obstacle, kind: PeerEvent.Kind)] = [:]
        // All entries, oldest first, so that a node's later reason replaces its earlier one.
        for entry in journal.newest(.max) where now - entry.at < Self.window {
            guard let obstacle = entry.event.obstacle,
                let subject = entry.event.node.map(Subject.node) ?? entry.event.endpoint.map(Subject.endpoint)
            else { continue }
            let kind = entry.event.kind
            if kind == .handshakeEnded, let known = reasons[subject], known.kind != kind { continue }
            reasons[subject] = (obstacle, kind)
        }
        var counts: [String: Int] = [:]
        for reason in reasons.values { counts[reason.obstacle.summary, default: 0] += 1 }
        self.counts = counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { ($0.key, $0.value) }
        let first = self.counts.first?.reason
        remedy = reasons.values.filter { $0.obstacle.summary == first }.map(\.obstacle.remedy).min()
    }

    private enum Subject: Hashable {
        case node(NodeID)
        case endpoint(Endpoint)
    }
}
