import Primitives

/// The hashes that one peer is known to have: between the latest `capacity / 2` and the latest `capacity`.
///
/// Two sets rotate: when the newer one is full, the older one is dropped. Only the first eight bytes of a hash are
/// stored, so a full set of 32,768 takes about 0.6 MB instead of 2.8 MB. If two hashes share these bytes, the peer
/// misses one transaction from this node, and gets it from another.
struct KnownHashes: Sendable {
    private let half: Int
    private var young = Fingerprints()
    private var old = Fingerprints()

    init(capacity: Int) { half = max(1, capacity / 2) }

    var count: Int { young.count + old.count }

    func contains(_ hash: Hash32) -> Bool {
        let mark = Fingerprints.mark(of: hash)
        return young.contains(mark) || old.contains(mark)
    }

    /// Adds a hash. Returns false if it was there already.
    @discardableResult
    mutating func insert(_ hash: Hash32) -> Bool {
        guard !contains(hash) else { return false }
        if young.count >= half {
            swap(&young, &old)
            young.removeAll()
        }
        young.insert(Fingerprints.mark(of: hash))
        return true
    }
}

/// A set of 64-bit marks, by linear probing. Each transaction is looked up several times for each peer, and a `Set` would spend
/// most of that time on SipHash.
private struct Fingerprints: Sendable {
    /// Differs from process to process, as the order of a `Set` does, so that no peer can choose hashes that share a cell.
    private static let secret = UInt64(truncatingIfNeeded: 0.hashValue)

    /// A power of two of them, at most half of which are used; 0 is a free one.
    private var cells: [UInt64] = []
    private(set) var count = 0

    /// The first eight bytes, mixed with the secret by SplitMix64's permutation; never 0.
    static func mark(of hash: Hash32) -> UInt64 {
        var mark = hash.prefix64 ^ secret
        mark = (mark ^ mark >> 30) &* 0xbf58_476d_1ce4_e5b9
        mark = (mark ^ mark >> 27) &* 0x94d0_49bb_1331_11eb
        return max(1, mark ^ mark >> 31)
    }

    func contains(_ mark: UInt64) -> Bool { count > 0 && cells[index(of: mark)] == mark }

    /// Adds a mark that isn't there.
    mutating func insert(_ mark: UInt64) {
        if 2 * count >= cells.count {
            let former = cells
            cells = Array(repeating: 0, count: max(8, 2 * former.count))
            for mark in former where mark != 0 { cells[index(of: mark)] = mark }
        }
        cells[index(of: mark)] = mark
        count += 1
    }

    mutating func removeAll() { (cells, count) = (Array(repeating: 0, count: cells.count), 0) }

    /// The cell that has the mark, or the free one for it.
    private func index(of mark: UInt64) -> Int {
        let mask = cells.count - 1
        var index = Int(truncatingIfNeeded: mark) & mask
        while cells[index] != mark, cells[index] != 0 { index = (index + 1) & mask }
        return index
    }
}
