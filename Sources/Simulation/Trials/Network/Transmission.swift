package import Chain
package import DevP2P
import RLP
package import SansIO
package import Storage

/// A message or a block on its way from one instance to others.
package final class Transmission {
    package enum Route {
        /// A message of the driver's capability, with its id.
        case direct(UInt8)
        case topic(Topic)
        /// A block that a node relays.
        case block(Block)
    }

    package let route: Route
    package let sender: Replica
    /// One word that messages of the same sort have in common.
    let kind: String
    /// Whether the sender passes on what it has from another instance.
    let isRelayed: Bool
    var forgery: Forgery?
    /// Whether it says on a topic what its sender has just said directly.
    var isCopy = false
    /// The first honest instances that have given these verdicts on a message of a topic.
    var acceptedBy: Replica?
    var rejectedBy: Replica?
    private let payload: [UInt8]

    package init(_ route: Route, _ payload: [UInt8] = [], kind: String, from sender: Replica, isRelayed: Bool = false) {
        (self.route, self.payload, self.kind, self.sender, self.isRelayed) = (route, payload, kind, sender, isRelayed)
    }

    package var bytes: [UInt8] { if case .block(let block) = route { block.rlp } else { payload } }

    var isBlock: Bool { if case .block = route { true } else { false } }

    /// A transmission of the same sort with other bytes; nil for a block that doesn't decode.
    package func with(_ bytes: [UInt8], from sender: Replica) -> Transmission? {
        guard isBlock else { return Transmission(route, bytes, kind: kind, from: sender) }
        return (try? Block(rlp: bytes)).map { Transmission(.block($0), kind: kind, from: sender) }
    }
}

/// What becomes of a transmission on its way to one instance.
package enum Fate: Hashable {
    case arrives
    case lost
    case held(until: Instant)
}

/// What happens at an instance.
package enum Observation {
    case sent(Transmission, [(receiver: Replica, fate: Fate)])
    /// A transmission has arrived later than it would have by itself.
    case arrivedLate(Transmission)
    case built(Block)
    /// The chain has taken a block; from the instance's own driver if there is no source.
    case stored(ChainHead, source: Transmission?)
    case headMoved(ChainHead, dropped: Int)
    case finalized(ChainHead)
    /// The instance holds something against another one: a clause that follows the other's name.
    case blamed(Replica, String)
    /// The driver's verdict on a message of a topic.
    case judged(Transmission, TopicVerdict)
    /// The driver says why it makes no block.
    case complained(String)
    case emitted(any Sendable)
    /// The driver has answered a call with messages or requests. The number stands for the sorts of these.
    case reacted(UInt64)
    /// What a schedule does to the instance, for the chart.
    case suffered(String)
}
