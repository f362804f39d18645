import StarlingDevP2P
package import StarlingPeerBook
import StarlingPrimitives
package import StarlingSansIO

/// Detects two running nodes with one key, whose connections keep replacing or refusing each other.
///
/// A single duplicate connection is normal: two nodes have dialed each other, or one has restarted or moved.
package struct SharedKeyWatch: Sendable {
    private static let threshold: Int = 4
    private static let window: Duration = .seconds(120)
    /// Peers can cause the warning, so its rate is limited for all of them together.
    private static let warningInterval: Duration = .seconds(300)
    private static let maxNodes: Int = 1_024

    private var duplicates: [NodeID: (count: Int, since: Instant)] = [:]
    private var nextWarning: Instant = .init(nanoseconds: .min)

    package init() {}

    /// Records a decision of the peer book, and returns the warning if one is due.
    package mutating func warning(after event: PeerEvent, now: Instant) -> String? {
        switch event {
        case .disconnected(let id, .local(.alreadyConnected)), .refused(let id, .alreadyConnected):
            guard isDue(id, now: now) else { return nil }
            return "node \(id.short) keeps connecting while it is connected, so two nodes probably share its key; "
                + "give each node its own key and data directory"
        case .disconnected(let id, .remote(.alreadyConnected)),
            .handshakeEnded(_, let id?, _, .remote(.alreadyConnected)):
            guard isDue(id, now: now) else { return nil }
            return "node \(id.short) keeps reporting another connection with this node's ID, so another node probably "
                + "has the same key; give each node its own key and data directory"
        default: return nil
        }
    }

    private mutating func isDue(_ id: NodeID, now: Instant) -> Bool {
        if duplicates.count >= Self.maxNodes { duplicates = [:] }
        var entry = duplicates[id].flatMap { now - $0.since < Self.window ? $0 : nil } ?? (count: 0, since: now)
        entry.count += 1
        duplicates[id] = entry
        guard entry.count >= Self.threshold, now >= nextWarning else { return false }
        nextWarning = now + Self.warningInterval
        return true
    }
}
