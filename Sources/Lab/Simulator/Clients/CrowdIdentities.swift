import StarlingBlocks
package import StarlingEthCrypto
package import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// The identities of a `DiscoveryCrowd`, ordered by node ID. They are expensive to create, so runs share them.
package final class CrowdIdentities: Sendable {
    private static let port: UInt16 = 30_303
    private static let networkGroups: UInt32 = 4_096
    private static let firstAddress: UInt32 = 0x2000_0001

    package let keys: [PrivateKey]
    /// Caches the signed records, and the checks of their signatures.
    let results: SharedResults
    private let prefixes: [UInt64]
    private let indices: [Endpoint: Int]

    /// - Parameter count: from 16 to a million.
    package init(count: Int) {
        var random = NodeRandom(seed: 0, stream: 0x6372_6f77)
        let sorted = (0..<count).map { _ in PrivateKey.generate(using: &random) }
            .map { (key: $0, prefix: $0.publicKey.nodeID.hash.prefix64) }.sorted { $0.prefix < $1.prefix }
        keys = sorted.map(\.key)
        prefixes = sorted.map(\.prefix)
        indices = Dictionary(uniqueKeysWithValues: (0..<count).map { (Self.endpoint($0), $0) })
        results = SharedResults(capacity: 4 * count)
    }

    /// Each node has a public /24 of its own.
    static func endpoint(_ index: Int) -> Endpoint {
        let (subnet, group) = UInt32(index).quotientAndRemainder(dividingBy: networkGroups)
        return Endpoint(ip: .v4(firstAddress + group << 16 + subnet << 8), port: port)
    }

    func index(at endpoint: Endpoint) -> Int? { indices[endpoint] }

    package func contact(_ index: Int) -> NodeContact {
        NodeContact(
            publicKey: keys[index].publicKey, ip: Self.endpoint(index).ip, udpPort: Self.port, tcpPort: Self.port)
    }

    func record(of index: Int, forkID: ForkID) -> NodeRecord? {
        let endpoint = Self.endpoint(index)
        var entry = RLPWriter()
        entry.list { $0.write(forkID) }
        return results.result(for: endpoint.ip.bytes + entry.bytes) { () -> NodeRecord? in
            var draft = NodeRecordDraft()
            draft.setAddress(endpoint.ip)
            for key in ["tcp", "udp"] { draft.set(key, integer: UInt64(endpoint.port)) }
            draft.set("eth", rlp: entry.bytes)
            return try? draft.signed(seq: 1, by: keys[index])
        }
    }

    /// Returns the 16 nodes of a discv4 response, assuming a full routing table. They are from the target's bucket, or
    /// also from nearby buckets if that has fewer.
    func neighbours(of index: Int, near target: NodeID) -> [Int] {
        let target = target.hash.prefix64
        for bits in (0...(prefixes[index] ^ target).leadingZeroBitCount + 1).reversed() {
            let mask = UInt64.max >> bits
            let low = position(of: target & ~mask)
            let count = position(of: target | mask) - low
            guard count >= 16 else { continue }
            let offset = Int(prefixes[index] % UInt64(count))
            return (0..<16).map { low + (offset + $0 * count / 16) % count }
        }
        return []
    }

    /// Three in four nodes speak discv5 in addition to discv4.
    package static func speaksV5(_ index: Int) -> Bool { index % 4 > 0 }

    /// The nodes in one bucket of a full discv5 table, at most 16.
    func bucket(of index: Int, at distance: Int) -> [Int] {
        guard (193...256).contains(distance) else { return distance == 0 ? [index] : [] }
        let bit = UInt64(1) << (distance - 193)
        let first = (prefixes[index] ^ bit) & ~(bit - 1)
        let range = position(of: first)..<position(of: first | (bit - 1))
        guard range.count > 64 else { return Array(range.filter(Self.speaksV5).prefix(16)) }
        var random = NodeRandom(seed: prefixes[index], stream: UInt64(distance))
        var nodes: [Int] = []
        while nodes.count < 16 {
            let node = Int.random(in: range, using: &random)
            if Self.speaksV5(node), !nodes.contains(node) { nodes.append(node) }
        }
        return nodes
    }

    /// The number of nodes with a lower prefix.
    private func position(of prefix: UInt64) -> Int {
        var range = prefixes.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = prefixes[middle] < prefix ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return range.lowerBound
    }
}
