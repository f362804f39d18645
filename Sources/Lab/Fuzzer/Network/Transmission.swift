package import StarlingBlocks
package import StarlingDevP2P
import StarlingRLP
package import StarlingSansIO
package import StarlingStorage

/// A message or a block in flight from one instance to others.
package final class Transmission {
    package enum Route {
        /// A message of the engine's capability, with its id.
        case direct(UInt8)
        case topic(Topic)
        /// A block that a node relays.
        case block(Block)
    }

    package let route: Route
    package let sender: Replica
    /// A one-word name for the message type.
    let kind: String
    /// Whether the sender is forwarding another instance's message.
    let isRelayed: Bool
    var forgery: Forgery?
    /// Whether it is the topic copy of a message that the sender has just sent directly.
    var isCopy = false
    /// The first honest instances that accepted and rejected this topic message.
    var acceptedBy: Replica?
    var rejectedBy: Replica?
    private let payload: [UInt8]

    package init(_ route: Route, _ payload: [UInt8] = [], kind: String, from sender: Replica, isRelayed: Bool = false) {
        (self.route, self.payload, self.kind, self.sender, self.isRelayed) = (route, payload, kind, sender, isRelayed)
    }

    package var bytes: [UInt8] { if case .block(let block) = route { block.rlp } else { payload } }

    var isBlock: Bool { if case .block = route { true } else { false } }

    /// Returns a transmission of the same kind with other bytes; nil for a block that doesn't decode.
    package func with(_ bytes: [UInt8], from sender: Replica) -> Transmission? {
        guard isBlock else { return Transmission(route, bytes, kind: kind, from: sender) }
        return (try? Block(rlp: bytes)).map { Transmission(.block($0), kind: kind, from: sender) }
    }
}

/// The delivery decision for a transmission and one receiver.
package enum Fate: Hashable {
    case arrives
    case lost
    case held(until: Instant)
}

/// An event at an instance.
package enum Observation {
    case sent(Transmission, [(receiver: Replica, fate: Fate)])
    /// A held or replayed transmission has arrived.
    case arrivedLate(Transmission)
    case built(Block)
    /// The chain has imported a block. Without a source, it is from the instance's own engine.
    case stored(ChainHead, source: Transmission?)
    case headMoved(ChainHead, dropped: Int)
    case finalized(ChainHead)
    /// The instance penalizes another one. The reason is a clause that follows the other's name.
    case penalized(Replica, String)
    /// The engine's verdict on a topic message.
    case judged(Transmission, TopicVerdict)
    /// The engine reports why it can't produce a block.
    case complained(String)
    case emitted(any Sendable)
    /// The engine has responded to a call with messages or requests. The number is a fingerprint of their kinds.
    case reacted(UInt64)
    /// A fault applied to the instance, for the chart.
    case suffered(String)
}
