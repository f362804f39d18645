package import EthCrypto
package import Primitives

/// How datagrams are signed and hashed. The protocol's way is `SignatureSealV4`.
///
/// Simulations have another one, which takes no time and proves nothing. So it isn't available outside of this package.
package protocol PacketSealV4: Sendable {
    /// The 65 bytes before the type and data of a packet that identify its sender.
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
