/// A field whose elements have an encoding in the precompiles' inputs and outputs.
protocol EncodedField: Field {
    static var encodedCount: Int { get }
    /// `encodedCount` bytes; nil if a number isn't below the modulus.
    init?(encoded bytes: UnsafeRawBufferPointer)
    func encode(to bytes: UnsafeMutableRawBufferPointer)
}

/// A base field whose elements are big-endian, and padded with leading zeros to `encodedCount` bytes.
protocol EncodedBase: TowerBase, EncodedField {
    /// Whether an Fp2 element is encoded with c1 before c0.
    static var isSecondFirst: Bool { get }
}

extension BN254.Base: EncodedBase {
    static var encodedCount: Int { 32 }
    static var isSecondFirst: Bool { true }
}

extension BLS12381.Base: EncodedBase {
    static var encodedCount: Int { 64 }
    static var isSecondFirst: Bool { false }
}

extension EncodedBase {
    init?(encoded bytes: UnsafeRawBufferPointer) {
        let zeros = Self.encodedCount - Self.byteCount
        guard bytes.count == Self.encodedCount, !bytes.prefix(zeros).contains(where: { $0 != 0 }),
            let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
        else { return nil }
        self.init(reading: start + zeros)
    }

    func encode(to bytes: UnsafeMutableRawBufferPointer) {
        guard let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return }
        write(to: start + (Self.encodedCount - Self.byteCount))
    }
}

extension Fp2: EncodedField where Base: EncodedBase {
    static var encodedCount: Int { 2 * Base.encodedCount }

    init?(encoded bytes: UnsafeRawBufferPointer) {
        guard bytes.count == Self.encodedCount, let first = Base(encoded: bytes.half(0)),
            let second = Base(encoded: bytes.half(1))
        else { return nil }
        self = Base.isSecondFirst ? Self(second, first) : Self(first, second)
    }

    func encode(to bytes: UnsafeMutableRawBufferPointer) {
        (Base.isSecondFirst ? c1 : c0).encode(to: bytes.half(0))
        (Base.isSecondFirst ? c0 : c1).encode(to: bytes.half(1))
    }
}

extension AffinePoint where C.Coordinate: EncodedField {
    static var encodedCount: Int { 2 * C.Coordinate.encodedCount }

    /// Decodes a point, without a subgroup check; nil if the bytes encode no point of the curve.
    init?(encoded bytes: UnsafeRawBufferPointer) {
        guard bytes.count == Self.encodedCount, let x = C.Coordinate(encoded: bytes.half(0)),
            let y = C.Coordinate(encoded: bytes.half(1))
        else { return nil }
        self.init(x: x, y: y)
        guard isOnCurve else { return nil }
    }

    /// Decodes a point; nil unless it is on the curve and in the subgroup.
    init?(encodedMember bytes: UnsafeRawBufferPointer) {
        self.init(encoded: bytes)
        guard C.contains(self) else { return nil }
    }

    var encoded: [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Self.encodedCount)
        bytes.withUnsafeMutableBytes { bytes in
            x.encode(to: bytes.half(0))
            y.encode(to: bytes.half(1))
        }
        return bytes
    }
}

extension UnsafeRawBufferPointer {
    /// The `count` bytes at an offset, which must be in bounds.
    func part(_ offset: Int, _ count: Int) -> Self { Self(rebasing: self[offset..<offset + count]) }

    /// The first or the second half.
    func half(_ which: Int) -> Self { part(which * (count / 2), count / 2) }
}

extension UnsafeMutableRawBufferPointer {
    func half(_ which: Int) -> Self { Self(rebasing: self[which * (count / 2)..<(which + 1) * (count / 2)]) }
}
