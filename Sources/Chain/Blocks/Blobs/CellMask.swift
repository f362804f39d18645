package import StarlingRLP

/// A subset of the 128 cells of an erasure-coded blob (EIP-7594), as used in eth/72 (EIP-8070).
///
/// On the wire it has 16 bytes; cell `i` is bit `i % 8` of byte `i / 8`.
package struct CellMask: Hashable, Sendable {
    private var bits: UInt128

    private init(bits: UInt128) { self.bits = bits }

    /// - Parameter indices: the cell indices. Those outside `0..<128` are ignored.
    package init(_ indices: some Sequence<Int>) {
        bits = indices.reduce(0) { $0 | (0..<BlobSidecar.cellsPerBlob ~= $1 ? 1 << UInt128($1) : 0) }
    }

    /// No cells.
    package static let none = CellMask(bits: 0)
    /// All cells.
    package static let all = CellMask(bits: .max)
    /// The first half of the cells: the blob itself, cut into 64 parts.
    package static let data = CellMask(bits: UInt128(UInt64.max))

    /// The number of cells.
    package var count: Int { bits.nonzeroBitCount }
    /// Whether there are no cells.
    package var isEmpty: Bool { bits == 0 }
    /// The indices of the cells, ascending.
    package var indices: [Int] { (0..<BlobSidecar.cellsPerBlob).filter { bits >> UInt128($0) & 1 == 1 } }

    /// Whether `other` has all of these cells.
    package func isSubset(of other: CellMask) -> Bool { bits & ~other.bits == 0 }

    package func union(_ other: CellMask) -> CellMask { CellMask(bits: bits | other.bits) }

    package func subtracting(_ other: CellMask) -> CellMask { CellMask(bits: bits & ~other.bits) }
}

extension CellMask: RLPEncodable, RLPDecodable {
    static let byteCount = 16

    package func encode(to writer: inout RLPWriter) {
        writer.write((0..<Self.byteCount).map { UInt8(truncatingIfNeeded: bits >> UInt128(8 * $0)) })
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        let bytes = try reader.readBytes()
        guard bytes.count == Self.byteCount else { throw .wrongLength(expected: Self.byteCount, found: bytes.count) }
        bits = bytes.reversed().reduce(0) { $0 << 8 | UInt128($1) }
    }
}
