import StarlingCrypto
import StarlingP2P

/// A linkable ring signature (LSAG; Liu, Wei and Wong, 2004). It proves that some key of a ring has signed, without revealing which.
struct RingSignature: Codable {
    /// The key image. One member's signatures have the same tag within a scope, and unrelated tags in different scopes.
    let tag: PublicKey
    /// The challenge for the ring's first member.
    let challenge: Hash32
    let responses: [Hash32]

    /// - Complexity: four point multiplications per member.
    func verifies(_ message: [UInt8], scope: Hash32, ring: [PublicKey]) -> Bool {
        let statement: Statement = Statement(message: message, scope: scope, base: Self.base(of: scope), tag: tag)
        let last: PrivateKey? = try? zip(ring, responses).reduce(PrivateKey(challenge.bytes)) { challenge, member in
            try statement.challenge(after: member.0, challenge, response: PrivateKey(member.1.bytes))
        }
        return !ring.isEmpty && responses.count == ring.count && last?.bytes == challenge.bytes
    }

    /// Hashes to a point whose discrete logarithm nobody knows. Each attempt succeeds half of the time.
    private static func base(of scope: Hash32) -> PublicKey {
        (try? PublicKey(compressed: [2] + scope.bytes)) ?? base(of: Keccak256.hash(scope))
    }

    private struct Statement {
        let message: [UInt8]
        let scope: Hash32
        let base, tag: PublicKey

        func challenge(_ left: PublicKey, _ right: PublicKey) throws(CryptoError) -> PrivateKey {
            try PrivateKey(Keccak256.hash([scope.bytes, tag.bytes, left.bytes, right.bytes, message].joined()).bytes)
        }

        /// One step around the ring: hash(s·G + c·member, s·base + c·tag).
        func challenge(after member: PublicKey, _ c: PrivateKey, response s: PrivateKey) throws(CryptoError)
            -> PrivateKey
        {
            try challenge(
                s.publicKey.adding(member.multiplied(by: c)), base.multiplied(by: s).adding(tag.multiplied(by: c)))
        }
    }
}

extension RingSignature {
    /// Signs with random responses for the other members. Only a member's own key can close the ring of challenges.
    init(_ message: [UInt8], scope: Hash32, ring: [PublicKey], key: PrivateKey, random: inout NodeRandom)
        throws(CryptoError)
    {
        guard let signer = ring.firstIndex(of: key.publicKey) else { throw .invalidPrivateKey }
        let base: PublicKey = Self.base(of: scope)
        let statement: Statement = Statement(
            message: message, scope: scope, base: base, tag: try base.multiplied(by: key))
        var responses: [PrivateKey] = ring.map { _ in .generate(using: &random) }
        var challenges: [PrivateKey] = responses
        let nonce: PrivateKey = responses[signer]
        var next: PrivateKey = try statement.challenge(nonce.publicKey, base.multiplied(by: nonce))
        for index in (1..<ring.count).map({ (signer + $0) % ring.count }) {
            challenges[index] = next
            next = try statement.challenge(after: ring[index], next, response: responses[index])
        }
        (challenges[signer], responses[signer]) = (next, try nonce.subtracting(key.multiplied(by: next)))
        let words: [Hash32] = ([challenges[0]] + responses).compactMap { Hash32($0.bytes) }
        self.init(tag: statement.tag, challenge: words[0], responses: Array(words.dropFirst()))
    }
}
