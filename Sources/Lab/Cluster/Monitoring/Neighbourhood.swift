import Foundation
import StarlingJSONRPC

/// The peers of a node, which only the dashboard shows.
struct Neighbourhood: Sendable {
    /// The node ids of the peers.
    var peers: [String]
    private var askedAt = Date.distantPast

    /// The seconds between two `admin_peers` requests while the peer count is unchanged. The response can be large.
    private static let refreshInterval = 5.0

    init(peers: [String] = []) { self.peers = peers }

    /// - Parameter last: the previous result for this node, which is reused while it is current.
    static func take(_ client: RPCClient, _ status: PolledStatus, after last: Neighbourhood?) async -> Neighbourhood {
        var found = last ?? Neighbourhood()
        if found.peers.count != status.peers || Date().timeIntervalSince(found.askedAt) > refreshInterval,
            let peers = try? await client.call("admin_peers").json.array
        {
            found.peers = peers.compactMap { $0["id"]?.string }
            found.askedAt = Date()
        }
        return found
    }
}
