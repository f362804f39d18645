import StarlingJSONRPC
import StarlingNodeCore
import StarlingPeerBook

extension NodeAccess {
    /// Parses a node or an address range. The ID of a known node may be abbreviated, as it is in the log.
    func target(_ text: String) async throws(RPCError) -> BanTarget {
        if let target = BanTarget(text) { return target }
        let prefix = text.dropFirst(text.hasPrefix("0x") ? 2 : 0).lowercased()
        guard (8..<64).contains(prefix.count), prefix.allSatisfy(\.isHexDigit) else {
            throw .invalidParameters(
                "expected a node ID of 8 to 64 hex digits, an enode URL or an ENR; bans also take an IP address or a CIDR range"
            )
        }
        let ids = try await readKernel { PeerReport.nodes(withPrefix: prefix, in: $0) }
        guard ids.count == 1, let id = ids.first else {
            throw .failed("\(ids.count) known nodes have an ID that begins with \(prefix); give the full ID or the URL")
        }
        return .node(id)
    }

    func apply(_ change: BanChange) async throws(RPCError) {
        if let obstacle = try await readKernel({ change.obstacle(in: $0) }) { throw .failed(obstacle) }
        try await send(.changeBans(change))
    }
}
