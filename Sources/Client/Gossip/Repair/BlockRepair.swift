import StarlingBlocks
import StarlingRLP

/// Erasure-code symbols (*repair symbols*) for a block's transactions. A receiver that lacks any few transactions
/// recovers them from the symbols, without the round trip per hop that requests would cost.
///
///     [lengths, parts]
///
/// A transaction is cut into *parts* of 64 bytes, the last one padded with zeros. The position of its parts depends on
/// the lengths of the transactions before it, so the lengths have repair symbols of their own, of 4 bytes each, which
/// are solved first. The code covers only the transactions that have short ids, in the order of the block.
struct BlockRepair: Sendable {
    /// Big-endian, as on the wire.
    typealias Length = UInt32
    typealias Part = SIMD8<UInt64>

    static let partBytes = MemoryLayout<Part>.size
    static let lengthBytes = MemoryLayout<Length>.size
    /// The maximum number of repair symbols of each kind: 256 KB of parts.
    static let maxSums = 4_096

    let lengths: ArraySlice<UInt8>
    let parts: ArraySlice<UInt8>

    var byteCount: Int { lengths.count + parts.count }

    init(_ transactions: [Transaction], size: RepairSize, seed: UInt64) {
        var lengths = [Length](repeating: .zero, count: size.transactions)
        var parts = [Part](repeating: .zero, count: size.parts)
        let sources = Self.parts(of: transactions, counts: transactions.map { Self.partCount($0.size) })
        RepairCode(seed: seed, sums: size.transactions, symbols: transactions.count)
            .add(transactions.map { Self.length($0.size) }, to: &lengths)
        RepairCode(seed: seed, sums: size.parts, symbols: sources.count).add(sources, to: &parts)
        self.lengths = Self.bytes(of: lengths)[...]
        self.parts = Self.bytes(of: parts)[...]
    }

    static func partCount(_ length: Int) -> Int { (length + partBytes - 1) / partBytes }

    /// Whether the symbols may be enough for this many missing transactions.
    func mayGive(_ count: Int) -> Bool { Self.lengthBytes * count <= lengths.count }

    /// Recovers the missing transactions.
    ///
    /// - Parameter transactions: the covered transactions in block order, with nil for each missing one.
    /// - Returns: the missing transactions in order; nil if too many are missing, or if the symbols don't belong to
    ///   this block. The result is unverified: the caller must check the short ids.
    func missing(of transactions: [Transaction?], seed: UInt64) -> [Transaction]? {
        let indices = transactions.indices.filter { transactions[$0] == nil }
        guard let sizes = sizes(at: indices, of: transactions, seed: seed) else { return nil }
        var parts: [Part] = Self.symbols(of: self.parts)
        var next = sizes[...]
        var first = 0
        var lacking: [Int] = []
        let counts = transactions.map { Self.partCount($0?.size ?? next.popFirst() ?? 0) }
        let code = RepairCode(seed: seed, sums: parts.count, symbols: counts.reduce(0, +))
        guard code.bands.isAffordable else { return nil }
        code.add(Self.parts(of: transactions, counts: counts), to: &parts)
        for (transaction, count) in zip(transactions, counts) {
            if transaction == nil { lacking += first..<first + count }
            first += count
        }
        guard let solved = code.solve(parts, for: lacking) else { return nil }
        var rest = Self.bytes(of: solved)[...]
        var found: [Transaction] = []
        for size in sizes {
            guard let transaction = try? Transaction(encoded: Array(rest.prefix(size))) else { return nil }
            found.append(transaction)
            rest = rest.dropFirst(Self.partCount(size) * Self.partBytes)
        }
        return found
    }

    /// The sizes of the missing transactions, if the symbols of the parts can recover that much.
    private func sizes(at indices: [Int], of transactions: [Transaction?], seed: UInt64) -> [Int]? {
        var sums: [Length] = Self.symbols(of: lengths)
        let code = RepairCode(seed: seed, sums: sums.count, symbols: transactions.count)
        guard !indices.isEmpty, indices.count <= sums.count, code.bands.isAffordable else { return nil }
        code.add(transactions.map { Self.length($0?.size ?? 0) }, to: &sums)
        guard let solved = code.solve(sums, for: indices) else { return nil }
        var left = parts.count / Self.partBytes
        var sizes: [Int] = []
        for length in solved {
            let size = Int(UInt32(bigEndian: length))
            left -= Self.partCount(size)
            guard size > 0, left >= 0 else { return nil }
            sizes.append(size)
        }
        return sizes
    }

    private static func length(_ size: Int) -> Length { UInt32(truncatingIfNeeded: size).bigEndian }

    /// Cuts transactions into parts, `counts[i]` for the i-th. The parts of a missing transaction are zero.
    private static func parts(of transactions: [Transaction?], counts: [Int]) -> [Part] {
        var parts = [Part](repeating: .zero, count: counts.reduce(0, +))
        parts.withUnsafeMutableBytes { bytes in
            var start = 0
            for (transaction, count) in zip(transactions, counts) {
                let end = start + count * partBytes
                transaction?.encoded.withUnsafeBytes {
                    UnsafeMutableRawBufferPointer(rebasing: bytes[start..<end]).copyMemory(from: $0)
                }
                start = end
            }
        }
        return parts
    }

    private static func symbol<Symbol: RepairSymbol>(of bytes: ArraySlice<UInt8>) -> Symbol {
        var symbol = Symbol.zero
        withUnsafeMutableBytes(of: &symbol) { $0.copyBytes(from: bytes) }
        return symbol
    }

    private static func symbols<Symbol: RepairSymbol>(of bytes: ArraySlice<UInt8>) -> [Symbol] {
        let size = MemoryLayout<Symbol>.size
        return stride(from: bytes.startIndex, to: bytes.endIndex, by: size).map {
            symbol(of: bytes[$0..<min(bytes.endIndex, $0 + size)])
        }
    }

    private static func bytes<Symbol: RepairSymbol>(of symbols: [Symbol]) -> [UInt8] {
        symbols.withUnsafeBytes { Array($0) }
    }
}

extension BlockRepair: RLPEncodable, RLPDecodable {
    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(lengths)
            list.write(parts)
        }
    }

    /// - Throws: for more than 4,096 symbols of a kind, and for an incomplete last symbol.
    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        lengths = try list.readBytes(limit: Self.maxSums * Self.lengthBytes)
        parts = try list.readBytes(limit: Self.maxSums * Self.partBytes)
        guard lengths.count % Self.lengthBytes == 0, parts.count % Self.partBytes == 0 else { throw .invalidValue }
        try list.expectEnd()
    }
}
