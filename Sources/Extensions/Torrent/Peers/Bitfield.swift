/// A set of piece, block or file indices. It grows as needed, because a peer announces pieces before a magnet link's size is known.
struct Bitfield: Sendable {
    private var words: [UInt64] = []
    private(set) var count: Int = 0

    init() {}

    init(_ members: some Sequence<Int>) { for member in members { self[member] = true } }

    /// Reads the wire format, which has the highest bit first.
    init(wire bytes: ArraySlice<UInt8>) {
        words = [UInt64](repeating: 0, count: (bytes.count + 7) / 8)
        for (index, byte) in bytes.enumerated() { words[index / 8] |= UInt64(byte) << (56 - 8 * (index % 8)) }
        count = words.reduce(0) { $0 + $1.nonzeroBitCount }
    }

    var members: [Int] { subtracting(Bitfield()) }

    func wire(pieceCount: Int) -> [UInt8] {
        (0..<(pieceCount + 7) / 8).map { UInt8(truncatingIfNeeded: word($0 / 8) >> (56 - 8 * ($0 % 8))) }
    }

    subscript(piece: Int) -> Bool {
        get { word(piece / 64) & Self.mask(piece) != 0 }
        set {
            guard newValue != self[piece] else { return }
            words.append(contentsOf: repeatElement(0, count: max(0, piece / 64 + 1 - words.count)))
            words[piece / 64] ^= Self.mask(piece)
            count += newValue ? 1 : -1
        }
    }

    /// Returns up to `limit` pieces that `other` lacks. The search begins at a position that `seed` selects, and wraps.
    func subtracting(_ other: Bitfield, limit: Int = .max, seed: UInt64 = 0) -> [Int] {
        var pieces: [Int] = []
        let start: Int = Int(seed % UInt64(max(1, words.count)))
        for step in words.indices {
            let index: Int = start + step < words.count ? start + step : start + step - words.count
            var bits: UInt64 = words[index] & ~other.word(index)
            while bits != 0 {
                guard pieces.count < limit else { return pieces }
                pieces.append(64 * index + bits.leadingZeroBitCount)
                bits ^= Self.mask(bits.leadingZeroBitCount)
            }
        }
        return pieces
    }

    private func word(_ index: Int) -> UInt64 { index < words.count ? words[index] : 0 }

    private static func mask(_ piece: Int) -> UInt64 { 1 << (63 - UInt64(piece % 64)) }
}
