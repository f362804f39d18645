package import StarlingDevP2P
import StarlingEthWire

/// Performs the handshakes and then sends nothing: it only occupies a slot.
package struct Silent: Behaviour {
    package init() {}

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        outgoing.ethID == .status ? [outgoing.message] : []
    }
}
