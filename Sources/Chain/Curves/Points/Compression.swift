/// Point compression to x and the sign of y, in the ZCash format that Ethereum's consensus layer uses.
extension AffinePoint where C.Coordinate: SignedField {
    // The three highest bits, which no coordinate uses.
    private static var isCompressed: UInt8 { 0x80 }
    private static var isInfinite: UInt8 { 0x40 }
    private static var isLarge: UInt8 { 0x20 }

    /// Decodes a point, without a subgroup check; nil if the bytes encode no point of the curve.
    init?(compressed bytes: some Collection<UInt8>) {
        guard bytes.count == C.Coordinate.byteCount, let flags = bytes.first, flags & Self.isCompressed != 0 else {
            return nil
        }
        let coordinate = [flags & 0x1f] + bytes.dropFirst()
        if flags & Self.isInfinite != 0 {
            guard flags & Self.isLarge == 0, coordinate.allSatisfy({ $0 == 0 }) else { return nil }
            self = .infinity
            return
        }
        guard let x = C.Coordinate(coordinate), let y = (x.squared * x + C.b).squareRoot else { return nil }
        self.init(x: x, y: y.isLarge == (flags & Self.isLarge != 0) ? y : -y)
    }

    var compressed: [UInt8] {
        var bytes = x.bytes
        bytes[0] |= Self.isCompressed | (isInfinity ? Self.isInfinite : y.isLarge ? Self.isLarge : 0)
        return bytes
    }
}
