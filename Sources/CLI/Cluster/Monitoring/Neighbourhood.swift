import Foundation

/// What only the page shows of a node: its peers, and whether it has the same chain as the others.
struct Neighbourhood: Sendable {
    /// The node ids of the peers.
    var peers: [String]
    /// The hashes that the node has for some blocks, by number.
    var hashes: [UInt64: String]
    private var askedAt = Date.distantPast

    /// Many peers make a long answer, so they are asked for again only after this time, or if their number has changed.
    private static let patience = 5.0
    private static let maxHashes = 4

    init(peers: [String] = [], hashes: [UInt64: String] = [:]) { (self.peers, self.hashes) = (peers, hashes) }

    /// - Parameters:
    ///   - checkpoint: the number of a block that all nodes should have.
    ///   - last: what was known of the node.
    static func take(
        _ client: RPCClient, _ status: PolledStatus, at checkpoint: UInt64, after last: Neighbourhood?
    ) async -> Neighbourhood {
        var found = last ?? Neighbourhood()
        if found.peers.count != status.peers || Date().timeIntervalSince(found.askedAt) > patience,
            let peers = try? await client.call("admin_peers").array
        {
            found.peers = peers.compactMap { $0["id"] as? String }
            found.askedAt = Date()
        }
        let block = try? await client.call("eth_getBlockByNumber", ["0x" + String(checkpoint, radix: 16)], flag: false)
        found.hashes[checkpoint] = block?.object?["hash"] as? String
        if found.hashes.count > maxHashes, let oldest = found.hashes.keys.min() { found.hashes[oldest] = nil }
        return found
    }
}
