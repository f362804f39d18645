import StarlingCurves
public import StarlingPrimitives

/// Verification of Groth16 zk-SNARK proofs on the curve BN254.
///
/// Points use the encoding of EIP-197: 64 bytes in G1, and 128 bytes in G2 with each imaginary part before its real part.
public enum Groth16 {
    /// A proof: `a` and `c` in G1, and `b` in G2.
    ///
    /// Anyone can turn a valid proof into a different valid proof, so don't use its bytes as an identifier.
    public struct Proof: Sendable {
        let a: [UInt8]
        let b: [UInt8]
        let c: [UInt8]

        public init(a: [UInt8], b: [UInt8], c: [UInt8]) { (self.a, self.b, self.c) = (a, b, c) }
    }

    /// The verifying key of a circuit: `alpha` and the elements of `ic` in G1, and the other points in G2.
    public struct VerifyingKey: Sendable {
        private let alpha: [UInt8]
        private let beta: [UInt8]
        private let gamma: [UInt8]
        private let delta: [UInt8]
        private let ic: [[UInt8]]

        /// - Parameter ic: the constant term, followed by one point for each public input.
        public init(alpha: [UInt8], beta: [UInt8], gamma: [UInt8], delta: [UInt8], ic: [[UInt8]]) {
            (self.alpha, self.beta, self.gamma, self.delta, self.ic) = (alpha, beta, gamma, delta, ic)
        }

        /// Returns whether the proof is valid for the public inputs.
        ///
        /// The result is false for a malformed point, a wrong number of inputs, or an input that isn't below the group order.
        ///
        /// - Complexity: four pairings, and one multiplication per input.
        public func verifies(_ proof: Proof, inputs: [UInt256]) -> Bool {
            // Without the range check, one proof would also hold for each input plus the order.
            guard ic.count == inputs.count + 1, inputs.allSatisfy({ $0 < order }),
                (ic + [alpha, proof.a, proof.c]).allSatisfy({ $0.count == 64 }),
                [beta, gamma, delta, proof.b].allSatisfy({ $0.count == 128 }),
                let negatedA = multiply(proof.a, by: order &- 1)
            else { return false }
            var sum: [UInt8] = ic[0]
            for (point, input) in zip(ic.dropFirst(), inputs) {
                guard let term = multiply(point, by: input), let next = (sum + term).withUnsafeBytes(BN254.add)
                else { return false }
                sum = next
            }
            let pairs: [UInt8] = Array([negatedA, proof.b, alpha, beta, sum, gamma, proof.c, delta].joined())
            return pairs.withUnsafeBytes { BN254.pairingCheck($0, until: nil) } == true
        }
    }

    /// The order of BN254's groups (EIP-197).
    static let order: UInt256 = UInt256(
        limbs: (0x43e1_f593_f000_0001, 0x2833_e848_79b9_7091, 0xb850_45b6_8181_585d, 0x3064_4e72_e131_a029))

    private static func multiply(_ point: [UInt8], by scalar: UInt256) -> [UInt8]? {
        (point + scalar.bigEndian.bytes).withUnsafeBytes(BN254.multiply)
    }
}
