import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

/// A stock of random public keys for use as FINDNODE targets, indexed by the leading bits of their node IDs.
///
/// A discv4 query carries a key instead of an ID, and a key with a given ID prefix can only be found by trial: distance
/// 247 takes about a thousand attempts. So the other keys are kept until their prefixes are needed, and a query costs
/// two or three attempts on average.
struct TargetStock: Sendable {
    /// The length of the indexed prefix, which suffices for distances of 247 and above.
    private static let bits = 10
    /// The maximum number of keys with the same first bits: 256 KB in all.
    private static let maxPerPrefix = 4

    private var keys = [[PublicKey]](repeating: [], count: 1 << bits)

    /// Returns a key whose node id is at this distance (247 ... 256) from `id`; the same key isn't returned again.
    mutating func take(at distance: Int, from id: NodeID, random: inout NodeRandom) -> PublicKey {
        // The prefix consists of the bits that both IDs share, one bit that differs, and `others` random bits.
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
