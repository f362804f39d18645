import CLibCrypto
package import StarlingPrimitives

/// ECDSA on the curve P-256 (FIPS 186-5), also called secp256r1, with libcrypto's arithmetic.
package enum P256 {
    /// The curve. OpenSSL never writes it once it is made, and it is never freed.
    private struct Curve: @unchecked Sendable {
        let group: OpaquePointer
        /// The number of points.
        let order: OpaquePointer
        /// The prime of the field that coordinates belong to.
        let prime: OpaquePointer

        init() {
            guard let group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1),
                let order = EC_GROUP_get0_order(group), let prime = EC_GROUP_get0_field(group)
            else { preconditionFailure("OpenSSL has P-256") }
            (self.group, self.order, self.prime) = (group, order, prime)
        }
    }

    private static let curve = Curve()

    /// Whether the signature (r, s) of `hash` was made with the key (x, y) (FIPS 186-5, section 6.4.2).
    package static func verify(_ hash: Hash32, r: Hash32, s: Hash32, x: Hash32, y: Hash32) -> Bool {
        let (group, order, prime) = (curve.group, curve.order, curve.prime)
        guard let context = BN_CTX_new(), let key = EC_POINT_new(group), let point = EC_POINT_new(group)
        else { preconditionFailure("out of memory") }
        BN_CTX_start(context)
        defer {
            EC_POINT_free(key)
            EC_POINT_free(point)
            BN_CTX_end(context)
            BN_CTX_free(context)
        }
        func number(_ value: Hash32) -> OpaquePointer? {
            value.withBytePointer { BN_bin2bn($0, Int32(Hash32.byteCount), BN_CTX_get(context)) }
        }
        guard let hash = number(hash), let r = number(r), let s = number(s), let x = number(x), let y = number(y),
            let inverse = BN_CTX_get(context), let found = BN_CTX_get(context)
        else { preconditionFailure("out of memory") }
        guard BN_is_zero(r) == 0, BN_cmp(r, order) < 0, BN_is_zero(s) == 0, BN_cmp(s, order) < 0,
            // OpenSSL would reduce larger coordinates. It refuses a point that isn't on the curve.
            BN_cmp(x, prime) < 0, BN_cmp(y, prime) < 0,
            EC_POINT_set_affine_coordinates(group, key, x, y, context) == 1,
            BN_mod_inverse(inverse, s, order, context) != nil
        else { return false }
        // The point hash/s · G + r/s · key has an x that is r modulo the order. The point at infinity has none.
        return BN_mod_mul(hash, hash, inverse, order, context) == 1
            && BN_mod_mul(inverse, r, inverse, order, context) == 1
            && EC_POINT_mul(group, point, hash, key, inverse, context) == 1
            && EC_POINT_get_affine_coordinates(group, point, found, nil, context) == 1
            && BN_nnmod(found, found, order, context) == 1
            && BN_cmp(found, r) == 0
    }
}
