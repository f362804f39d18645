import CSecp256k1
public import StarlingEthCrypto
public import StarlingPrimitives

// A `PrivateKey` is a nonzero scalar modulo the order of secp256k1, and a `PublicKey` is a point other than infinity.

extension PrivateKey {
    /// Returns the difference of two scalars modulo the group order, in constant time.
    ///
    /// - Throws: `CryptoError.invalidPrivateKey` if the scalars are equal.
    public func subtracting(_ other: PrivateKey) throws(CryptoError) -> PrivateKey {
        var scalar: [UInt8] = other.bytes
        guard secp256k1_ec_seckey_negate(Secp256k1.context, &scalar) == 1,
            secp256k1_ec_seckey_tweak_add(Secp256k1.context, &scalar, bytes) == 1
        else { throw .invalidPrivateKey }
        return try PrivateKey(scalar)
    }

    /// Returns the product of two scalars modulo the group order, in constant time.
    public func multiplied(by other: PrivateKey) -> PrivateKey {
        var scalar: [UInt8] = bytes
        guard secp256k1_ec_seckey_tweak_mul(Secp256k1.context, &scalar, other.bytes) == 1,
            let product = try? PrivateKey(scalar)
        else { preconditionFailure("the group order is prime, so a product of nonzero scalars is nonzero") }
        return product
    }
}

extension PublicKey {
    /// Returns the sum of two points. The running time depends on the points.
    ///
    /// - Throws: `CryptoError.invalidPublicKey` if a point is not on the curve, or if the sum is infinity.
    public func adding(_ other: PublicKey) throws(CryptoError) -> PublicKey {
        let terms: [secp256k1_pubkey] = [self, other].compactMap { Secp256k1.parse($0) }
        guard terms.count == 2 else { throw .invalidPublicKey }
        var sum: secp256k1_pubkey = secp256k1_pubkey()
        let isFinite: Bool = terms.withUnsafeBufferPointer { terms in
            let addresses: [UnsafePointer<secp256k1_pubkey>?] = [terms.baseAddress, terms.baseAddress?.successor()]
            return secp256k1_ec_pubkey_combine(Secp256k1.context, &sum, addresses, 2) == 1
        }
        guard isFinite else { throw .invalidPublicKey }
        return Secp256k1.publicKey(sum)
    }

    /// Returns the product of this point and a scalar. The multiplication takes constant time.
    ///
    /// - Throws: `CryptoError.invalidPublicKey` if this point is not on the curve.
    public func multiplied(by scalar: PrivateKey) throws(CryptoError) -> PublicKey {
        try PublicKey(compressed: scalar.sharedPoint(with: self))
    }
}
