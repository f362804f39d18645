package import StarlingEthCrypto
package import StarlingPrimitives

/// The signing and hash checking of discv4 datagrams. `SignatureSealV4` is the standard implementation.
///
/// Simulations use a fast one that authenticates nothing, so this protocol isn't public.
package protocol PacketSealV4: Sendable {
    /// Returns the 65 bytes that precede a packet's type and data, and identify its sender.
    func signature(of content: ArraySlice<UInt8>, by key: PrivateKey) -> [UInt8]

    /// The sender that these bytes identify; nil if they are invalid.
    func sender(by signature: ArraySlice<UInt8>, of content: ArraySlice<UInt8>) -> PublicKey?

    /// Whether the hash at the beginning of a datagram is that of the rest.
    func isHash(_ stated: Hash32, of signed: ArraySlice<UInt8>) -> Bool
}

/// Signature and hash of the protocol (discv4.md, "Wire Protocol").
package struct SignatureSealV4: PacketSealV4 {
    package init() {}

    package func signature(of content: ArraySlice<UInt8>, by key: PrivateKey) -> [UInt8] {
        key.sign(Keccak256.hash(content)).bytes
    }

    package func sender(by signature: ArraySlice<UInt8>, of content: ArraySlice<UInt8>) -> PublicKey? {
        Signature(signature).flatMap { try? $0.recover(Keccak256.hash(content)) }
    }

    package func isHash(_ stated: Hash32, of signed: ArraySlice<UInt8>) -> Bool { Keccak256.hash(signed) == stated }
}
