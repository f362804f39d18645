package import StarlingEthCrypto
package import StarlingPrimitives
import StarlingRLP

/// Authenticates the nodes at the ends of a stream that is already encrypted, as in go-ethereum's QUIC draft
/// (docs/specs/transports.md).
///
/// Each end signs keying material that both have exported from the stream's TLS session. A man in the middle has two
/// sessions with different material, so it can't forward a proof. The initiator speaks first.
package struct KeyProof: Sendable {
    private static let prefix: [UInt8] = Array("ENR key binding v1".utf8)

    private let binding: Hash32
    private let identity: PrivateKey
    /// The key of the dialed node; nil at the recipient.
    private let expected: PublicKey?
    private var input: [UInt8] = []
    private var output: [UInt8] = []

    package init(binding: Hash32, identity: PrivateKey, expecting expected: PublicKey?) {
        (self.binding, self.identity, self.expected) = (binding, identity, expected)
        if expected != nil { output = ownProof }
    }

    private var ownProof: [UInt8] { Self.prefix + identity.sign(binding).bytes }

    /// Removes and returns the bytes to send.
    package mutating func takeOutput() -> [UInt8] {
        defer { output = [] }
        return output
    }

    /// Adds bytes from the peer. Returns nil while more are needed.
    package mutating func receive(_ bytes: ArraySlice<UInt8>) throws(RLPxError) -> Handshake.Completed? {
        input += bytes
        guard zip(input, Self.prefix).allSatisfy(==) else { throw .malformedHandshake(.invalidValue) }
        let end: Int = Self.prefix.count + Signature.byteCount
        guard input.count >= end else { return nil }
        // Both ends sign the same bytes, so a peer could return this node's own proof.
        guard let key = try? Signature(input[Self.prefix.count..<end])?.recover(binding), key != identity.publicKey,
            key == expected ?? key
        else { throw .invalidKey }
        if expected == nil { output = ownProof }
        return Handshake.Completed(secrets: .compact, remoteKey: key, rest: Array(input[end...]))
    }
}
