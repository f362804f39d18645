import StarlingDiscovery
import StarlingEthCrypto
import StarlingPrimitives

/// Unauthenticated discv4 packets of the usual size: the sender's public key replaces the signature.
struct PlainSealV4: PacketSealV4 {
    func signature(of content: ArraySlice<UInt8>, by key: PrivateKey) -> [UInt8] {
        let bytes = key.publicKey.bytes
        return bytes + [UInt8](repeating: 0, count: Signature.byteCount - bytes.count)
    }

    func sender(by signature: ArraySlice<UInt8>, of content: ArraySlice<UInt8>) -> PublicKey? {
        PublicKey(signature.prefix(PublicKey.byteCount))
    }

    func isHash(_ stated: Hash32, of signed: ArraySlice<UInt8>) -> Bool { true }
}

extension SimulatedNode {
    /// Encodes a packet from any key with the simulation's seal.
    func datagram(_ packet: PacketV4, by key: PrivateKey) -> [UInt8] {
        EnvelopeV4.seal(packet, by: key, with: seal).datagram
    }

    /// The packet in a datagram; nil if it doesn't decode.
    func packet(in datagram: [UInt8]) -> PacketV4? { try? EnvelopeV4(datagram: datagram[...], seal: seal).packet }
}
