import StarlingRLPx

/// The first phase of a connection, in which both ends prove their node keys.
enum Authentication: Sendable {
    case rlpx(Handshake)
    /// A signature that replaces the RLPx handshake on a transport that is already encrypted, such as QUIC.
    case proof(KeyProof)

    /// Adds bytes from the peer. Returns nil while more are needed, and otherwise the result and the bytes to send.
    mutating func receive(_ bytes: ArraySlice<UInt8>) throws(RLPxError) -> (Handshake.Completed, reply: [UInt8])? {
        switch self {
        case .rlpx(var handshake):
            defer { self = .rlpx(handshake) }
            return try handshake.receive(bytes).map { ($0, handshake.takeOutput()) }
        case .proof(var proof):
            defer { self = .proof(proof) }
            return try proof.receive(bytes).map { ($0, proof.takeOutput()) }
        }
    }
}
