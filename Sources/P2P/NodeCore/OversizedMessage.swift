package import StarlingDevP2P

/// The event for a message that the node didn't send, because the peer would have disconnected.
package struct OversizedMessage: Sendable, CustomStringConvertible {
    /// The name under which it is emitted. Under the capability's own name, it would pass for one of that capability's events.
    package static let source: CapabilityName = .init("p2p", version: 5)

    package let capability: CapabilityName
    let id: UInt8
    let bytes: Int
    let limit: Int

    /// Returns nil if the message may be sent.
    init?(_ message: OutboundMessage, _ roster: borrowing HostRoster<HostID, HostEvent>) {
        limit = roster.maxMessageBytes(of: message.capability)
        bytes = message.byteCount
        guard bytes > limit || message.payload.count > SendQueue.maxPayloadBytes else { return nil }
        capability = roster.descriptors[message.capability].name
        id = message.id
    }

    package var description: String {
        "message \(id) of \(capability) wasn't sent: it has \(bytes) bytes, and the limit is \(limit). "
            + "Split it, or raise maxMessageBytes in the capability's limits on all nodes (at most 16 MiB)"
    }
}
