import StarlingDevP2P
import StarlingPrimitives

/// Groups peers that get the same list of hashes, so that each message is encoded and compressed once.
struct PacketGrouping {
    private(set) var groups: [(hashes: [Hash32], receivers: [Peer])] = []
    private var indices: [[Hash32]: Int] = [:]

    mutating func add(_ hashes: [Hash32], to peer: Peer) {
        guard !hashes.isEmpty else { return }
        if let index = indices[hashes] {
            groups[index].receivers.append(peer)
        } else {
            indices[hashes] = groups.count
            groups.append((hashes, [peer]))
        }
    }

    /// Whether any hash occurs more often in `hashes` than it has receivers.
    func isAnyOutnumbered(by hashes: [Hash32]) -> Bool {
        guard !hashes.isEmpty else { return false }
        var excess: [Hash32: Int] = [:]
        for hash in hashes { excess[hash, default: 0] += 1 }
        for group in groups {
            for hash in group.hashes { excess[hash]? -= group.receivers.count }
        }
        return excess.values.contains { $0 > 0 }
    }
}
