import DevP2P
import EthWire
import Gossip
import Primitives

// Peers that don't have `blocks/1`: other programs, and this one's first release.

extension ChainContext {
    /// The peers that are sent new blocks by `eth`. Of some it isn't known that they lack a block: they get it.
    ///
    /// On a chain whose blocks are decided elsewhere nobody is, because a consensus client hands them over.
    var pushReceivers: [Peer] {
        guard configuration.trust == nil else { return [] }
        return openEthPeers.filter { hosts.blocks.peer($0.connection) == nil && $0.takesPushedBlocks }
    }

    /// Whether a peer follows the chain and has `gossip/1`, but nothing newer for blocks.
    func isEarlier(_ peer: Peer) -> Bool {
        hosts.eth.peer(peer.connection) != nil && hosts.blocks.peer(peer.connection) == nil
    }
}

extension Peer {
    /// Whether the peer's program takes NewBlock and NewBlockHashes, as far as its Hello shows.
    ///
    /// go-ethereum ends a connection on which they come, since version 1.14 in all versions of `eth`. Besu takes them in
    /// all versions, and so does this program. Of others it is known only for eth/68, whose specification has them.
    var takesPushedBlocks: Bool {
        let parts = clientID.split(separator: "/", omittingEmptySubsequences: false)
        switch parts[0].lowercased() {
        case "besu", "starling": return true
        case "geth":
            // Before the version there may be a name that the operator has chosen.
            let version = parts.dropFirst().lazy.compactMap(Self.version).first
            return version.map { $0 < (1, 14) } ?? false && !EthVersion(of: self).hasBlockRange
        default: return shared.contains(EarlierGossip.name) || !EthVersion(of: self).hasBlockRange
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
