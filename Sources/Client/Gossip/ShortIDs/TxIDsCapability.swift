package import StarlingDevP2P

/// The capability `st.txids/1`, which announces transactions by short IDs (docs/specs/txids-1.md).
///
/// It only carries the messages. `TransactionGossip` handles them, together with those of `eth`.
package struct TxIDsCapability: Capability {
    package typealias Message = TxIDsMessage

    /// A message that has arrived.
    package struct Event: Sendable {
        package let message: TxIDsMessage
        package let peer: Peer
    }

    package static let name: CapabilityName = CapabilityName("st.txids", version: 1)
    package static let limits: IngressLimits = IngressLimits(
        maxMessageBytes: 40 << 10, maxBufferedBytes: 256 << 10, maxBufferedMessages: 256)

    package init() {}

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.emit(Event(message: message, peer: peer))
    }
}
