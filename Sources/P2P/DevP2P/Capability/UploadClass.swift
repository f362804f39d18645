/// The priority of a message when the link or an upload limit makes messages wait.
///
/// A capability's messages of one class keep their order on a connection, and one of a higher class may overtake them. So a
/// message that changes the meaning of earlier ones must have their class. Under an upload limit, `serving` messages may overtake
/// `relay` ones too.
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
