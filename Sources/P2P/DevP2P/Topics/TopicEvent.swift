/// A change in a subscription to a topic.
public struct TopicEvent: Sendable, CustomStringConvertible {
    /// A kind of event. Later releases may add kinds.
    public struct Kind: Hashable, Sendable, CustomStringConvertible {
        public let description: String

        /// The topic had no neighbour and now has one, so published messages reach other nodes.
        public static let joined = Kind(description: "joined")
        /// `peer` has become a neighbour: a connected subscriber of the topic.
        public static let neighbourUp = Kind(description: "neighbourUp")
        /// `peer` has unsubscribed or disconnected.
        public static let neighbourDown = Kind(description: "neighbourDown")
        /// This node has missed messages. `count` is an estimate of their number.
        public static let lagged = Kind(description: "lagged")
        /// A subscription or a publication has failed. The event's description has the reason.
        public static let refused = Kind(description: "refused")
        /// No neighbour keeps up with this node's messages. Publishing more before `writable` makes subscribers lag.
        public static let congested = Kind(description: "congested")
        /// A neighbour is ready for further messages.
        public static let writable = Kind(description: "writable")
    }

    package enum Change: Sendable {
        case joined
        case neighbourUp(Peer)
        case neighbourDown(Peer)
        case lagged(Int)
        case refused(String)
        case flow(TopicFlow)
    }

    /// The topic.
    public let topic: Topic
    package let change: Change

    package init(_ change: Change, on topic: Topic) {
        self.change = change
        self.topic = topic
    }

    /// The kind of the event.
    public var kind: Kind {
        switch change {
        case .joined: .joined
        case .neighbourUp: .neighbourUp
        case .neighbourDown: .neighbourDown
        case .lagged: .lagged
        case .refused: .refused
        case .flow(let flow): flow == .congested ? .congested : .writable
        }
    }

    /// The neighbour, for `neighbourUp` and `neighbourDown`.
    public var peer: Peer? {
        switch change {
        case .neighbourUp(let peer), .neighbourDown(let peer): peer
        case .joined, .lagged, .refused, .flow: nil
        }
    }

    /// For `lagged`, the number of missed messages that were reported to this node; otherwise 0.
    ///
    /// It isn't exact. Peers may report too many, and after an outage of more than 150 seconds or 4,096 messages it is
    /// only a lower bound.
    public var count: Int { if case .lagged(let count) = change { count } else { 0 } }

    public var description: String {
        switch change {
        case .joined: "joined \(topic)"
        case .neighbourUp(let peer): "\(peer) has joined \(topic)"
        case .neighbourDown(let peer): "\(peer) has left \(topic)"
        case .lagged(let count): "missed messages on \(topic) (\(count) reported)"
        case .refused(let reason): reason
        case .flow: "\(topic) is \(kind)"
        }
    }
}

/// The delivery state of the messages that this node has published on a topic.
package enum TopicFlow: Sendable {
    /// All neighbours have acknowledged all of these messages.
    case idle
    /// Some messages are unacknowledged, and at least one neighbour is ready for more.
    case sending
    /// No neighbour is ready for more.
    case congested
}
