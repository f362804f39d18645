import Foundation
import NodeRPC

/// The peers of a node, which only the dashboard shows.
struct Neighbourhood: Sendable {
    /// The node ids of the peers.
    var peers: [String]
    private var askedAt = Date.distantPast

    /// Many peers make a long answer, so they are asked for again only after this time, or if their number has changed.
    private static let patience = 5.0

    init(peers: [String] = []) { self.peers = peers }

    /// - Parameter last: what was known of the node.
    static func take(_ client: RPCClient, _ status: PolledStatus, after last: Neighbourhood?) async -> Neighbourhood {
        var found = last ?? Neighbourhood()
        if found.peers.count != status.peers || Date().timeIntervalSince(found.askedAt) > patience,
            let peers = try? await client.call("admin_peers").json.array
        {
            found.peers = peers.compactMap { $0["id"]?.string }
            found.askedAt = Date()
        }
        return found
    }
}
