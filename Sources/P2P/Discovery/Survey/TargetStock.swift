import EthCrypto
import Primitives
import SansIO

/// Public keys to name in queries, by the first bits of their node ids.
///
/// A query in discv4 names a key and not an id, and which key has a wanted id only shows by trying: at distance 247 that takes
/// a thousand attempts. So the others are kept until their ids are wanted, and a query costs two or three in the long run.
struct TargetStock: Sendable {
    /// The number of bits that are told apart, for distances from 247.
    private static let bits = 10
    /// The maximum number of keys with the same first bits: 256 KB in all.
    private static let maxPerPrefix = 4

    private var keys = [[PublicKey]](repeating: [], count: 1 << bits)

    /// Returns a key whose node id is at this distance (247 ... 256) from `id`; the same key isn't returned again.
    mutating func take(at distance: Int, from id: NodeID, random: inout NodeRandom) -> PublicKey {
        // Seen from the first bit: those that both ids share, one in which they differ, and others.
        let others = Self.bits - 1 - (256 - distance)
        precondition((0..<Self.bits).contains(others), "the distance is below 247 or above 256")
        let own = Int(id.hash.prefix64 >> UInt64(64 - Self.bits))
        let prefix = (own >> others ^ 1) << others | Int.random(in: 0..<1 << others, using: &random)
        while true {
            if let key = keys[prefix].popLast() { return key }
            addRandomKey(&random)
        }
    }

    private mutating func addRandomKey(_ random: inout NodeRandom) {
        let key = PublicKey(filledBy: { $0.copyBytes(from: random.bytes(PublicKey.byteCount)) })
        let prefix = Int(key.nodeID.hash.prefix64 >> UInt64(64 - Self.bits))
        if keys[prefix].count < Self.maxPerPrefix { keys[prefix].append(key) }
    }
}
