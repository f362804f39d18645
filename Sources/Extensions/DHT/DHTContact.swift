package import StarlingBencode
import StarlingDiscovery
import StarlingPrimitives

/// A node's ID and its IPv4 endpoint.
struct DHTContact: LookupContact, Hashable {
    /// The length of BEP 5's compact node info.
    static let compactBytes: Int = 26

    let id: Hash20
    let endpoint: Endpoint

    /// Parses compact node info, and ignores all but the first `RoutingTable.bucketSize` nodes.
    static func list(compact bytes: [UInt8]) -> [DHTContact] {
        (0..<min(bytes.count / compactBytes, RoutingTable.bucketSize)).compactMap { index in
            let node: ArraySlice<UInt8> = bytes[index * compactBytes..<(index + 1) * compactBytes]
            guard let id = Hash20(node.prefix(20)), let endpoint = Endpoint(compact: node.suffix(6)) else { return nil }
            return DHTContact(id: id, endpoint: endpoint)
        }
    }
}

extension Hash20: LookupKey {
    package func isNearer(_ left: Hash20, than right: Hash20) -> Bool { distance(to: left) < distance(to: right) }

    /// The number of leading bits that both have in common.
    func commonPrefix(with other: Hash20) -> Int {
        let (high, low): (UInt128, UInt32) = distance(to: other)
        return high == 0 ? 128 + low.leadingZeroBitCount : high.leadingZeroBitCount
    }

    /// A random ID that shares exactly `prefix` leading bits with this one, which must be fewer than 160.
    func randomID(sharing prefix: Int, using random: inout some RandomNumberGenerator) -> Hash20 {
        var id: Hash20 = self
        id.withUnsafeMutableBytes { bytes in
            let bit: UInt8 = 0x80 >> (prefix % 8)
            bytes[prefix / 8] ^= bit | UInt8(truncatingIfNeeded: random.next()) & (bit - 1)
            for index in prefix / 8 + 1..<bytes.count { bytes[index] = UInt8(truncatingIfNeeded: random.next()) }
        }
        return id
    }

    private func distance(to other: Hash20) -> (UInt128, UInt32) {
        (words.0 ^ other.words.0, words.1 ^ other.words.1)
    }

    private var words: (UInt128, UInt32) {
        withUnsafeBytes {
            (
                $0.loadUnaligned(as: UInt128.self).bigEndian,
                $0.loadUnaligned(fromByteOffset: 16, as: UInt32.self).bigEndian
            )
        }
    }
}

extension Endpoint {
    /// The key for per-address limits. It has the port on private networks only, where clusters run many nodes on one address.
    var source: Endpoint { ip.isLAN ? self : Endpoint(ip: ip, port: 0) }
}
