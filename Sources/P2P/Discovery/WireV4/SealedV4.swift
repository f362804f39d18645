import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// A datagram with a valid hash, before the key recovery: its sender is unknown, and only what is needed for admission is
/// decoded.
struct SealedV4 {
    /// The hash at the beginning of the datagram.
    let hash: Hash32
    private let datagram: ArraySlice<UInt8>
    private let seal: any PacketSealV4

    /// Checks size and hash.
    ///
    /// - Complexity: one hash, of at most 1280 bytes (some 3 us).
    init(_ datagram: ArraySlice<UInt8>, _ seal: any PacketSealV4) throws(PacketErrorV4) {
        guard datagram.count > EnvelopeV4.headByteCount, datagram.count <= EnvelopeV4.maxByteCount else {
            throw .wrongSize(datagram.count)
        }
        guard let stated = Hash32(datagram.prefix(Hash32.byteCount)),
            seal.isHash(stated, of: datagram.dropFirst(Hash32.byteCount))
        else { throw .wrongHash }
        hash = stated
        self.datagram = datagram
        self.seal = seal
    }

    /// The request that a packet claims to answer.
    enum Answer: Hashable {
        /// The ping with this hash.
        case ping(Hash32)
        /// The request for a record with this hash.
        case recordRequest(Hash32)
        /// A `FindNode`; the packet doesn't say which one.
        case findNode
    }

    /// Nil for a packet that isn't a response.
    var answer: Answer? {
        var outer = RLPReader(signed.dropFirst())
        guard let type = signed.first, var list = try? outer.readList() else { return nil }
        switch type {
        case 2:
            guard (try? list.skip()) != nil, let hash = try? list.read(Hash32.self) else { return nil }
            return .ping(hash)
        case 4: return .findNode
        case 6: return (try? list.read(Hash32.self)).map { .recordRequest($0) }
        default: return nil
        }
    }

    /// Recovers the sender's key and decodes the packet.
    ///
    /// - Complexity: a hash and a key recovery (about 40 us).
    func opened() throws(PacketErrorV4) -> EnvelopeV4 {
        guard let type = signed.first else { throw .wrongSize(datagram.count) }
        let signature = datagram.dropFirst(Hash32.byteCount).prefix(Signature.byteCount)
        guard let sender = seal.sender(by: signature, of: signed) else { throw .invalidSignature }
        return EnvelopeV4(packet: try PacketV4(type: type, data: signed.dropFirst()), sender: sender, hash: hash)
    }

    private var signed: ArraySlice<UInt8> { datagram.dropFirst(EnvelopeV4.headByteCount) }
}
