package import CFields

extension BN254 {
    /// The field of the coordinates.
    package struct Base: TowerBase {
        var limbs: starling_bn254

        package static let modulus: [UInt64] = [
            0x3c20_8c16_d87c_fd47, 0x9781_6a91_6871_ca8d, 0xb850_45b6_8181_585d, 0x3064_4e72_e131_a029,
        ]
        package static let zero = Base(limbs: starling_bn254())
        package static let one = Base(belowModulus: [1, 0, 0, 0])
        package static let frobenius = frobeniusCoefficients

        init(limbs: starling_bn254) { self.limbs = limbs }
        package init(belowModulus n: [UInt64]) {
            limbs = starling_bn254_from_number(starling_bn254(limbs: (n[0], n[1], n[2], n[3])))
        }

        package static func == (a: Base, b: Base) -> Bool { starling_bn254_is_equal(a.limbs, b.limbs) }
        package static func + (a: Base, b: Base) -> Base { Base(limbs: starling_bn254_add(a.limbs, b.limbs)) }
        package static func - (a: Base, b: Base) -> Base { Base(limbs: starling_bn254_subtract(a.limbs, b.limbs)) }
        package static func * (a: Base, b: Base) -> Base { Base(limbs: starling_bn254_multiply(a.limbs, b.limbs)) }
        package var squared: Base { self * self }
        package var inverse: Base { Base(limbs: starling_bn254_invert(limbs)) }
        package init?(reading bytes: UnsafePointer<UInt8>) {
            limbs = starling_bn254()
            guard starling_bn254_read(&limbs, bytes) else { return nil }
        }
        package func write(to bytes: UnsafeMutablePointer<UInt8>) { starling_bn254_write(limbs, bytes) }

        package typealias Pair = starling_bn254_pair
        package static func pair(_ c0: Base, _ c1: Base) -> Pair { Pair(c0: c0.limbs, c1: c1.limbs) }
        package static func parts(_ a: Pair) -> (c0: Base, c1: Base) { (Base(limbs: a.c0), Base(limbs: a.c1)) }
        package static func add(_ a: Pair, _ b: Pair) -> Pair { starling_bn254_pair_add(a, b) }
        package static func subtract(_ a: Pair, _ b: Pair) -> Pair { starling_bn254_pair_subtract(a, b) }
        package static func multiply(_ a: Pair, _ b: Pair) -> Pair { starling_bn254_pair_multiply(a, b) }
        package static func square(_ a: Pair) -> Pair { starling_bn254_pair_square(a) }
        package static func addProducts(
            _ a0: Pair, _ b0: Pair, _ a1: Pair, _ b1: Pair, _ a2: Pair, _ b2: Pair
        ) -> Pair { starling_bn254_pair_add_products(a0, b0, a1, b1, a2, b2) }
        package static func timesXi(_ a: Pair) -> Pair { starling_bn254_pair_times_xi(a) }
    }
}

extension BLS12381 {
    /// The field of the coordinates.
    package struct Base: TowerBase {
        var limbs: starling_bls12381

        package static let modulus: [UInt64] = [
            0xb9fe_ffff_ffff_aaab, 0x1eab_fffe_b153_ffff, 0x6730_d2a0_f6b0_f624,
            0x6477_4b84_f385_12bf, 0x4b1b_a7b6_434b_acd7, 0x1a01_11ea_397f_e69a,
        ]
        package static let zero = Base(limbs: starling_bls12381())
        package static let one = Base(belowModulus: [1, 0, 0, 0, 0, 0])
        package static let frobenius = frobeniusCoefficients

        init(limbs: starling_bls12381) { self.limbs = limbs }
        package init(belowModulus n: [UInt64]) {
            limbs = starling_bls12381_from_number(
                starling_bls12381(limbs: (n[0], n[1], n[2], n[3], n[4], n[5])))
        }
        package var number: [UInt64] {
            let n = starling_bls12381_to_number(limbs).limbs
            return [n.0, n.1, n.2, n.3, n.4, n.5]
        }

        package static func == (a: Base, b: Base) -> Bool { starling_bls12381_is_equal(a.limbs, b.limbs) }
        package static func + (a: Base, b: Base) -> Base { Base(limbs: starling_bls12381_add(a.limbs, b.limbs)) }
        package static func - (a: Base, b: Base) -> Base { Base(limbs: starling_bls12381_subtract(a.limbs, b.limbs)) }
        package static func * (a: Base, b: Base) -> Base { Base(limbs: starling_bls12381_multiply(a.limbs, b.limbs)) }
        package var squared: Base { self * self }
        package var inverse: Base { Base(limbs: starling_bls12381_invert(limbs)) }
        package init?(reading bytes: UnsafePointer<UInt8>) {
            limbs = starling_bls12381()
            guard starling_bls12381_read(&limbs, bytes) else { return nil }
        }
        package func write(to bytes: UnsafeMutablePointer<UInt8>) { starling_bls12381_write(limbs, bytes) }

        package typealias Pair = starling_bls12381_pair
        package static func pair(_ c0: Base, _ c1: Base) -> Pair { Pair(c0: c0.limbs, c1: c1.limbs) }
        package static func parts(_ a: Pair) -> (c0: Base, c1: Base) { (Base(limbs: a.c0), Base(limbs: a.c1)) }
        package static func add(_ a: Pair, _ b: Pair) -> Pair { starling_bls12381_pair_add(a, b) }
        package static func subtract(_ a: Pair, _ b: Pair) -> Pair { starling_bls12381_pair_subtract(a, b) }
        package static func multiply(_ a: Pair, _ b: Pair) -> Pair { starling_bls12381_pair_multiply(a, b) }
        package static func square(_ a: Pair) -> Pair { starling_bls12381_pair_square(a) }
        package static func addProducts(
            _ a0: Pair, _ b0: Pair, _ a1: Pair, _ b1: Pair, _ a2: Pair, _ b2: Pair
        ) -> Pair { starling_bls12381_pair_add_products(a0, b0, a1, b1, a2, b2) }
        package static func timesXi(_ a: Pair) -> Pair { starling_bls12381_pair_times_xi(a) }
    }

    /// An element of the scalar field: an integer modulo the group order r.
    package struct Scalar: PrimeField {
        var limbs: starling_bls12381_scalar

        package static let modulus: [UInt64] = [
            0xffff_ffff_0000_0001, 0x53bd_a402_fffe_5bfe, 0x3339_d808_09a1_d805, 0x73ed_a753_299d_7d48,
        ]
        package static let zero = Scalar(limbs: starling_bls12381_scalar())
        package static let one = Scalar(belowModulus: [1, 0, 0, 0])

        init(limbs: starling_bls12381_scalar) { self.limbs = limbs }
        package init(belowModulus n: [UInt64]) {
            limbs = starling_bls12381_scalar_from_number(
                starling_bls12381_scalar(limbs: (n[0], n[1], n[2], n[3])))
        }
        package var number: [UInt64] {
            let n = starling_bls12381_scalar_to_number(limbs).limbs
            return [n.0, n.1, n.2, n.3]
        }

        package static func == (a: Scalar, b: Scalar) -> Bool { starling_bls12381_scalar_is_equal(a.limbs, b.limbs) }
        package static func + (a: Scalar, b: Scalar) -> Scalar {
            Scalar(limbs: starling_bls12381_scalar_add(a.limbs, b.limbs))
        }
        package static func - (a: Scalar, b: Scalar) -> Scalar {
            Scalar(limbs: starling_bls12381_scalar_subtract(a.limbs, b.limbs))
        }
        package static func * (a: Scalar, b: Scalar) -> Scalar {
            Scalar(limbs: starling_bls12381_scalar_multiply(a.limbs, b.limbs))
        }
        package var squared: Scalar { self * self }
        package var inverse: Scalar { Scalar(limbs: starling_bls12381_scalar_invert(limbs)) }
        package init?(reading bytes: UnsafePointer<UInt8>) {
            limbs = starling_bls12381_scalar()
            guard starling_bls12381_scalar_read(&limbs, bytes) else { return nil }
        }
        package func write(to bytes: UnsafeMutablePointer<UInt8>) { starling_bls12381_scalar_write(limbs, bytes) }

        /// A primitive root of unity of the order 2^exponent, with an exponent of at most 32: 7^((r-1)/2^exponent).
        package static func rootOfUnity(exponent: Int) -> Scalar {
            // 7 generates the multiplicative group, and r - 1 is 2^32 times an odd number.
            var root = Scalar(7).power(Limbs.shiftRight(modulus, by: 32))
            for _ in exponent..<32 { root = root.squared }
            return root
        }
    }
}
