/// The priority of a message when the node's upload is limited.
///
/// Messages of one class keep their order on a connection. A message of another class may overtake waiting ones. So a
/// message that changes the meaning of earlier ones must end their stream (`VersionedMessage.endedStreams`) or have
/// their class.
public enum UploadClass: String, Hashable, Sendable, CaseIterable {
    /// Small messages that everything else depends on: handshakes, pings, requests, announcements of the chain head.
    /// Always sent.
    case control
    /// Gossip and consensus messages, such as new blocks and transactions. They may use the whole budget, and wait when
    /// it is exhausted.
    case relay
    /// Responses to peers that are catching up. They use the budget that `relay` messages leave.
    case serving
}
