import StarlingEthCrypto
import StarlingPrimitives

/// Mock signatures for one trial. They have the size of real ones, but cost one hash instead of elliptic curve
/// operations.
///
/// They also let a faulty validator sign mutated messages of unknown format: a *blank* signature is valid for any hash.
/// That is sound, because the validator could have signed each message with its real key.
///
///     r: hash(signed hash, key)      s: mark (8 bytes) | forgery number (4) | key index (4) | end of r (16)
///
/// Unchecked `Sendable`: only the trial's thread uses it.
final class TrialSignatures: SignatureStandIn, @unchecked Sendable {
    /// Identifies a mock signature. Its first byte is small, so that `s` is low.
    private static let mark: UInt64 = 0x676e_6973_7274_733f

    private var keys: [PublicKey] = []
    private var indices: [PublicKey: UInt32] = [:]
    /// The order in which signatures were made, by their `r`.
    private var ages: [Hash32: Int] = [:]
    /// How often the blank signatures of each forgery were checked since `takeChecks`.
    private var checks: [UInt32: Int] = [:]
    /// The forgeries in which a non-validator's signature was checked.
    private(set) var checkedNonValidators: Set<UInt32> = []

    func signature(of hash: Hash32, by key: PublicKey) -> Signature {
        let signature = make(Self.digest(hash, key), forgery: 0, key)
        if ages[signature.r] == nil { ages[signature.r] = ages.count }
        return signature
    }

    /// Returns a signature by this key that is valid for any hash.
    ///
    /// - Parameters:
    ///   - forgery: the number of the forgery that contains it, starting at 1.
    ///   - position: distinguishes the signatures within one forgery.
    func blank(of key: PublicKey, forgery: UInt32, position: Int) -> Signature {
        var signature = make(Self.digest(Self.salt(forgery), key), forgery: forgery, key)
        signature.s.withUnsafeMutableBytes { $0.storeBytes(of: Int64(position), toByteOffset: 16, as: Int64.self) }
        return signature
    }

    func signer(of hash: Hash32, _ signature: Signature) -> PublicKey? {
        let (mark, forgery, index) = Self.fields(of: signature)
        guard mark == Self.mark, index < keys.count, signature.recoveryID == 0 else { return nil }
        let key = keys[Int(index)]
        if forgery > 0 {
            checks[forgery, default: 0] += 1
            if Committee.nonValidators.contains(key) { checkedNonValidators.insert(forgery) }
        }
        let digest = Self.digest(forgery > 0 ? Self.salt(forgery) : hash, key)
        if forgery > 0 ? digest == signature.r : make(digest, forgery: 0, key) == signature { return key }
        // As with ECDSA, a signature of a different hash recovers to an unknown key.
        var unknown = PublicKey()
        (unknown.x, unknown.y) = (Keccak256.hash(signature.bytes + hash.bytes), digest)
        return unknown
    }

    /// The forgery whose signatures were checked most often since the last call, and how often.
    func takeChecks() -> (forgery: UInt32, count: Int)? {
        guard !checks.isEmpty else { return nil }
        defer { checks = [:] }
        return checks.max { ($0.value, $0.key) < ($1.value, $1.key) }.map { ($0.key, $0.value) }
    }

    /// Finds the signatures in a message. `age` is the order of creation, higher for newer ones, and nil for a blank
    /// signature.
    func find(in bytes: [UInt8]) -> [(offset: Int, age: Int?)] {
        guard bytes.count >= Signature.byteCount else { return [] }
        let offsets = bytes.withUnsafeBytes { raw in
            (0...raw.count - Signature.byteCount).filter {
                raw.loadUnaligned(fromByteOffset: $0 + Hash32.byteCount, as: UInt64.self) == Self.mark.littleEndian
            }
        }
        return offsets.map { offset in (offset, Hash32(bytes[offset..<offset + Hash32.byteCount]).flatMap { ages[$0] })
        }
    }

    private func make(_ digest: Hash32, forgery: UInt32, _ key: PublicKey) -> Signature {
        let index = indices[key] ?? UInt32(keys.count)
        if index == keys.count {
            indices[key] = index
            keys.append(key)
        }
        var s = digest
        s.withUnsafeMutableBytes { bytes in
            bytes.storeBytes(of: Self.mark.littleEndian, as: UInt64.self)
            bytes.storeBytes(of: forgery, toByteOffset: 8, as: UInt32.self)
            bytes.storeBytes(of: index, toByteOffset: 12, as: UInt32.self)
        }
        return Signature(r: digest, s: s, recoveryID: 0)
    }

    private static func fields(of signature: Signature) -> (mark: UInt64, forgery: UInt32, key: UInt32) {
        signature.s.withUnsafeBytes {
            (
                UInt64(littleEndian: $0.loadUnaligned(as: UInt64.self)),
                $0.loadUnaligned(fromByteOffset: 8, as: UInt32.self),
                $0.loadUnaligned(fromByteOffset: 12, as: UInt32.self)
            )
        }
    }

    private static func salt(_ forgery: UInt32) -> Hash32 {
        Hash32(filledBy: { $0.storeBytes(of: forgery, as: UInt32.self) })
    }

    private static func digest(_ hash: Hash32, _ key: PublicKey) -> Hash32 {
        var hasher = Keccak256()
        hasher.update(hash)
        hasher.update(key)
        return hasher.digest()
    }
}
