public import StarlingPrimitives

/// The events of a connection, in the order `identified`, `ready`, messages, `closed`.
///
/// Each except `message` occurs at most once. `closed` always comes last, and may come at any point.
public enum ConnectionEvent: Sendable {
    /// The key exchange is complete: the peer holds the private key of this public key.
    case identified(PublicKey)
    /// Both Hellos are exchanged, and at least one capability is shared.
    case ready(PeerHello)
    /// A message of the capability at an index of the node's list, with its id within the capability and its
    /// decompressed payload.
    case message(capability: Int, id: UInt8, payload: [UInt8])
    /// The connection has ended. No further events follow.
    case closed(CloseCause)
}
