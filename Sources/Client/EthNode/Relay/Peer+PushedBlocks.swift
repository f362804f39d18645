import StarlingDevP2P
import StarlingEthWire

// Other clients, which lack `blocks/1`.

extension ChainContext {
    /// The peers that receive new blocks over `eth`, including those that may already have them.
    var pushReceivers: [Peer] { openEthPeers.filter { $0.receivesPushedBlocks(from: self) } }
}

extension Peer {
    /// Whether the peer gets NewBlock and NewBlockHashes. None does on a chain with an external fork choice source, where
    /// consensus clients deliver the blocks (EIP-3675).
    func receivesPushedBlocks(from node: ChainContext) -> Bool {
        node.configuration.trust == nil && node.hosts.blocks.peer(connection) == nil && acceptsPushedBlocks
    }

    /// Whether the peer's client accepts NewBlock and NewBlockHashes, judging by its Hello.
    ///
    /// Since version 1.14, go-ethereum disconnects on these messages in all versions of `eth`. Besu and Starling accept
    /// them in all versions. Other clients are only known to accept them in eth/68, which specifies them.
    var acceptsPushedBlocks: Bool {
        let parts = clientID.split(separator: "/", omittingEmptySubsequences: false)
        switch parts[0].lowercased() {
        case "besu", "starling": return true
        case "geth":
            // The operator's node name may precede the version.
            let version = parts.dropFirst().lazy.compactMap(Self.version).first
            return version.map { $0 < (1, 14) } ?? false && !EthVersion(of: self).hasBlockRange
        default: return !EthVersion(of: self).hasBlockRange
        }
    }

    /// Reads a version such as `v1.13.15-stable`.
    private static func version(_ text: Substring) -> (Int, Int)? {
        let numbers = text.dropFirst().split(separator: ".")
        guard text.first == "v", numbers.count > 1, let major = Int(numbers[0]), let minor = Int(numbers[1]) else {
            return nil
        }
        return (major, minor)
    }
}
