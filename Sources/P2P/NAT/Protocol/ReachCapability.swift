package import StarlingDevP2P

/// Negotiates `reach/1` and decodes its messages. `Reach` handles them, because that needs the peer book.
package struct ReachCapability: Capability {
    package enum Event: Sendable {
        case joined(Peer)
        case received(ReachMessage, from: Peer)
        case left(Peer)
    }

    package static let name = CapabilityName("reach", version: 1)
    package static let limits = IngressLimits(
        maxMessageBytes: ReachMessage.maxData + 32, maxBufferedBytes: 1 << 20, maxBufferedMessages: 256)

    package init() {}

    package func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) { node.emit(.joined(peer)) }

    package func received(_ message: ReachMessage, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.emit(.received(message, from: peer))
    }

    package func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) { node.emit(.left(peer)) }
}
