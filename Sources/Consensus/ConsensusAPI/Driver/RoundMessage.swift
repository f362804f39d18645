public import StarlingDevP2P

/// A message of a round-based consensus protocol.
///
/// If an engine's messages conform, simulator campaigns can drop the messages of one step of a round (`starling
/// simulate twins`).
public protocol RoundMessage: VersionedMessage {
    /// The ids of the messages that validators send in a round, in protocol order.
    static var steps: [UInt8] { get }
    /// The number of the block that the message is about.
    var height: UInt64 { get }
    /// The message's round. Each height starts at round 0.
    var round: UInt64 { get }
}
