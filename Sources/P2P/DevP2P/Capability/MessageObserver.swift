/// Receives the capability messages of a node, for metrics and traces. All calls are on the home loop.
///
/// It returns nothing to the node, so it may read a clock without making the node nondeterministic.
@usableFromInline
package protocol MessageObserver: AnyObject, Sendable {
    /// The peer's Hello has arrived. Its messages follow.
    func opened(_ peer: Peer)

    func closed(_ connection: ConnectionID)

    /// A message has passed the upload limits, and goes to its connection.
    func sent(_ message: OutboundMessage, to connection: ConnectionID)

    /// A host begins to handle a message, and has finished the previous one.
    func handling(_ id: UInt8, _ payload: [UInt8], of capability: Int, from connection: ConnectionID)

    /// A registered host is called, or, with nil, has returned.
    func calling(_ host: CapabilityName?)

    /// The last message of a batch has been handled.
    func finishedHandling()
}
