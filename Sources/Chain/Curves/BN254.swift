/// The curve of EIP-196 and EIP-197, also called alt_bn128. Inputs and outputs use the encoding of these EIPs.
package enum BN254 {
    /// The sum of two points; nil if one isn't on the curve. Missing bytes at the end of the input are zero.
    package static func add(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        withPadding(input, to: 128) { input in
            guard let a = AffinePoint<G1Curve>(encoded: input.half(0)),
                let b = AffinePoint<G1Curve>(encoded: input.half(1))
            else { return nil }
            return (a + b).encoded
        }
    }

    /// Scalar multiplication; nil if the point isn't on the curve.
    package static func multiply(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        withPadding(input, to: 96) { input in
            guard let point = AffinePoint<G1Curve>(encoded: input.part(0, 64)) else { return nil }
            let number = Limbs.reduce(Limbs.read(input.part(64, 32)), modulo: order)
            return Point.sum(of: [point], times: [number]).affine.encoded
        }
    }

    /// Whether the product of the pairings is one; nil if the input is invalid.
    /// Polls `isCancelled` every few pairs, and returns nil once that is true.
    package static func pairingCheck(_ input: UnsafeRawBufferPointer, until isCancelled: (() -> Bool)?) -> Bool? {
        pairingIsOne(encoded: input, until: isCancelled)
    }

    /// Calls `body` with the input truncated or zero-padded to `count` bytes.
    private static func withPadding(
        _ input: UnsafeRawBufferPointer, to count: Int, _ body: (UnsafeRawBufferPointer) -> [UInt8]?
    ) -> [UInt8]? {
        if input.count >= count { return body(input.part(0, count)) }
        return (Array(input) + Array(repeating: 0, count: count - input.count)).withUnsafeBytes(body)
    }
}
