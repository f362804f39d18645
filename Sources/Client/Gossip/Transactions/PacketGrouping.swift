import StarlingDevP2P
import StarlingPrimitives

/// Groups peers that get the same list of transactions, so that each message is encoded and compressed once.
struct PacketGrouping {
    private struct Packet: Hashable {
        let entries: [PoolEntry]

        static func == (left: Packet, right: Packet) -> Bool {
            left.entries.count == right.entries.count
                && left.entries.indices.allSatisfy { left.entries[$0].hash == right.entries[$0].hash }
        }

        /// Lists of the same length rarely have the same ends.
        func hash(into hasher: inout Hasher) {
            hasher.combine(entries.count)
            hasher.combine(entries.first?.hash)
            hasher.combine(entries.last?.hash)
        }
    }

    private(set) var groups: [(entries: [PoolEntry], receivers: [Peer])] = []
    private var indices: [Packet: Int] = [:]

    mutating func add(_ entries: [PoolEntry], to peer: Peer) {
        guard !entries.isEmpty else { return }
        if let index = indices[Packet(entries: entries)] {
            groups[index].receivers.append(peer)
        } else {
            indices[Packet(entries: entries)] = groups.count
            groups.append((entries, [peer]))
        }
    }

    /// Whether any hash occurs more often in `hashes` than it has receivers.
    func isAnyOutnumbered(by hashes: [Hash32]) -> Bool {
        guard !hashes.isEmpty else { return false }
        var excess: [Hash32: Int] = [:]
        for hash in hashes { excess[hash, default: 0] += 1 }
        for group in groups {
            for entry in group.entries { excess[entry.hash]? -= group.receivers.count }
        }
        return excess.values.contains { $0 > 0 }
    }
}
