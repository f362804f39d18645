import Primitives

/// The transaction hashes that one peer knows: between the latest `capacity / 2` and the latest `capacity`.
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

    /// A peer's knowledge of a transaction.
    enum Knowledge: Sendable {
        case unknown
        /// This node has announced the hash, and doesn't know whether the peer has fetched the transaction.
        case announced
        /// The transaction was sent to the peer, or the peer has sent or announced it.
        case held
    }

    subscript(_ hash: Hash32) -> Knowledge {
        let mark: UInt64 = Fingerprints.mark(of: hash)
        guard let isHeld = young.flag(of: mark) ?? old.flag(of: mark) else { return .unknown }
        return isHeld ? .held : .announced
    }

    func contains(_ hash: Hash32) -> Bool { self[hash] != .unknown }

    /// Adds a hash, or upgrades it from announced to held. Returns false if nothing has changed.
    @discardableResult
    mutating func insert(_ hash: Hash32, isHeld: Bool = true) -> Bool {
        let mark: UInt64 = Fingerprints.mark(of: hash)
        if let isChanged = young.raise(isHeld, of: mark) ?? old.raise(isHeld, of: mark) { return isChanged }
        if young.count >= half {
            swap(&young, &old)
            young.removeAll()
        }
        young.insert(mark, flag: isHeld)
        return true
    }
}

/// A set of 63-bit marks with a flag each, by linear probing. Each transaction is looked up several times for each peer, and a `Set` would spend
/// most of that time on SipHash.
private struct Fingerprints: Sendable {
    /// Differs from process to process, as the order of a `Set` does, so that no peer can choose hashes that share a cell.
    private static let secret = UInt64(truncatingIfNeeded: 0.hashValue)

    /// A power of two of them, at most half of which are used; 0 is a free one.
    private var cells: [UInt64] = []
    private(set) var count = 0

    /// The first eight bytes, mixed with the secret by SplitMix64's permutation. The lowest bit is left for the flag; never 0.
    static func mark(of hash: Hash32) -> UInt64 {
        var mark = hash.prefix64 ^ secret
        mark = (mark ^ mark >> 30) &* 0xbf58_476d_1ce4_e5b9
        mark = (mark ^ mark >> 27) &* 0x94d0_49bb_1331_11eb
        return max(2, (mark ^ mark >> 31) & ~1)
    }

    /// Returns the flag of a mark; nil if the mark isn't there.
    func flag(of mark: UInt64) -> Bool? {
        let cell: UInt64 = count > 0 ? cells[index(of: mark)] : 0
        return cell == 0 ? nil : cell & 1 == 1
    }

    /// Sets the flag of a mark if `flag` is true. Returns whether that has changed it; nil if the mark isn't there.
    mutating func raise(_ flag: Bool, of mark: UInt64) -> Bool? {
        guard let former = self.flag(of: mark) else { return nil }
        guard flag, !former else { return false }
        cells[index(of: mark)] |= 1
        return true
    }

    /// Adds a mark that isn't there.
    mutating func insert(_ mark: UInt64, flag: Bool) {
        if 2 * count >= cells.count {
            let former = cells
            cells = Array(repeating: 0, count: max(8, 2 * former.count))
            for cell in former where cell != 0 { cells[index(of: cell & ~1)] = cell }
        }
        cells[index(of: mark)] = mark | (flag ? 1 : 0)
        count += 1
    }

    mutating func removeAll() { (cells, count) = (Array(repeating: 0, count: cells.count), 0) }

    /// The cell that has the mark, or the free one for it.
    private func index(of mark: UInt64) -> Int {
        let mask = cells.count - 1
        var index = Int(truncatingIfNeeded: mark >> 1) & mask
        while cells[index] & ~1 != mark, cells[index] != 0 { index = (index + 1) & mask }
        return index
    }
}
