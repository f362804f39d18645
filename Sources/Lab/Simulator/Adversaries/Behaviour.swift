public import StarlingDevP2P
import StarlingEthWire
import StarlingNodeCore
public import StarlingNodeRecord
public import StarlingPrimitives
public import StarlingSansIO

/// The misbehaviour of a node: changes what its `NodeCore` sends, and adds actions of its own.
///
/// The node is otherwise complete. It finds peers, performs handshakes and follows the chain like any other, and so
/// gets into positions where it can do harm.
public protocol Behaviour {
    /// The interval between calls of `deeds`; nil for no calls.
    var period: Duration? { get }

    /// The node's immediate actions on a received message.
    mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction]

    /// The messages to send instead of an outgoing one.
    mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage]

    /// The datagram to send instead of an outgoing one.
    mutating func outgoing(datagram: [UInt8], by node: SimulatedNode) -> [UInt8]

    /// Returns the actions that the node takes on its own initiative. It is called once per `period`.
    ///
    /// - Parameter others: the UDP endpoints of all other nodes.
    mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction]
}

extension Behaviour {
    public var period: Duration? { nil }

    public mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction] { [] }

    public mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        [outgoing.message]
    }

    public mutating func outgoing(datagram: [UInt8], by node: SimulatedNode) -> [UInt8] { datagram }

    public mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] { [] }
}

/// An action of a misbehaving node.
public enum AdversaryAction: Sendable {
    case message(OutboundMessage, to: ConnectionID)
    /// Raw bytes on a connection, outside the frames.
    case bytes([UInt8], to: ConnectionID)
    case datagram([UInt8], to: Endpoint)
    /// Dial a node now, and again whenever the connection is lost.
    case connect(NodeContact)
}

/// A peer that shares a capability with a node, and the capability's index in the node's list.
struct SharingPeer {
    let peer: Peer
    let place: Int
    let name: CapabilityName

    /// Returns the action that sends this peer a message, for a capability that has only one version.
    func sendAction(_ message: some CapabilityMessage) -> AdversaryAction {
        .message(OutboundMessage(message, capability: place), to: peer.connection)
    }

    /// Returns the action that sends this peer an `eth` message other than Status, whose form depends on the version.
    func sendAction(_ message: EthMessage) -> AdversaryAction {
        .message(OutboundMessage(message, version: name.version, capability: place), to: peer.connection)
    }
}

extension SimulatedNode {
    /// The connected peers that share a capability of this name, in the order in which they connected.
    func peers(sharing name: String) -> [SharingPeer] {
        let capabilities = core.localHello.capabilities
        return core.peerStatuses.compactMap { status in
            let place = capabilities.firstIndex { $0.name.name == name && status.capabilities.contains($0.name) }
            return place.map { SharingPeer(peer: status.peer, place: $0, name: capabilities[$0].name) }
        }
    }

    /// The node's connections, sorted by ID.
    public var connectionIDs: [ConnectionID] { connections.keys.sorted() }
}
