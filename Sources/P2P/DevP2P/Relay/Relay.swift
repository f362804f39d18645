/// A proxy capability: it forwards every event to a *program*, and performs that program's commands.
///
/// The program is the code that implements the protocol outside the node's home loop: an `AsyncCapability` or an
/// external plugin. While no program is attached, peers negotiate the capability but get no messages. This type is
/// unrelated to the relays of NAT traversal.
package struct Relay<Content: CapabilityMessage>: Capability {
    /// The messages of the relayed capability, with their sizes.
    package typealias Message = RelayedMessage<Content>
    /// The events that the relay reports to the program.
    package typealias Event = RelayEvent<Content>
    /// The commands that the program sends to the relay.
    package typealias Command = RelayCommand<Content>

    /// A placeholder: peers negotiate `descriptor`.
    package static var name: CapabilityName { CapabilityName("relay", version: 0) }

    /// The descriptor that connections negotiate for the relayed capability.
    package let descriptor: CapabilityDescriptor

    package var descriptors: [CapabilityDescriptor] { [descriptor] }

    /// The identifier of the attached program; nil if none is attached.
    package private(set) var attachment: UInt64?

    private var peers: [ConnectionID: Peer] = [:]
    /// The senders that wait until one of some peers takes more messages.
    private var senders: [(peers: Set<ConnectionID>, resume: ReplyTo<Void>)] = []
    private var isStopping: Bool = false
    /// The topics that the attached program has subscribed to, in that order.
    private var topics: [Topic] = []

    /// - Parameter attachment: the identifier of a program that is attached from the start.
    package init(_ descriptor: CapabilityDescriptor, attachment: UInt64? = nil) {
        self.descriptor = descriptor
        self.attachment = attachment
    }

    package mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        peers[peer.connection] = peer
        if attachment != nil { node.emit(.joined(peer)) }
    }

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        // Also while no program is attached, so that the next one learns how many messages it has missed.
        node.emit(.received(message, from: peer))
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        peers[peer.connection] = nil
        if attachment != nil { node.emit(.left(peer)) }
        for index in senders.indices { senders[index].peers.remove(peer.connection) }
        resumeSenders(&node) { $0.isEmpty }
    }

    package mutating func peerWritable(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        resumeSenders(&node) { $0.contains(peer.connection) }
    }

    package mutating func stopping(_ node: inout CapabilityContext<Self>) {
        isStopping = true
        resumeSenders(&node) { _ in true }
    }

    private mutating func resumeSenders(
        _ node: inout CapabilityContext<Self>, where isReady: (Set<ConnectionID>) -> Bool
    ) {
        for sender in senders where isReady(sender.peers) { node.reply((), to: sender.resume) }
        senders.removeAll { isReady($0.peers) }
    }

    /// Passes the message to the program, which must validate it within about ten seconds.
    package mutating func topicMessage(
        _ message: TopicMessage, _ node: inout CapabilityContext<Self>
    ) -> TopicVerdict {
        guard attachment != nil else { return .ignore }
        node.emit(.topicMessage(message))
        return .later
    }

    /// Performs a command. A command for a disconnected peer is ignored, because the program may not know yet.
    package mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .attach(let number):
            closeTopics(&node)
            attachment = number
            node.emit(.attached(number, peers: node.peers))
        case .detach(let number):
            guard attachment == number else { return }
            attachment = nil
            closeTopics(&node)
        case .send(let content, let id):
            if let peer = peers[id] { node.send(RelayedMessage(content), to: peer) }
        case .broadcast(let content): node.broadcast(RelayedMessage(content))
        case .sendAndWait(let content, let id, let resume):
            let receivers = id.map { peers[$0].map { [$0] } ?? [] } ?? node.peers
            node.sendReliably(RelayedMessage(content), to: receivers)
            guard let resume else { return }
            if isStopping || receivers.isEmpty || receivers.contains(where: { node.canSend(to: $0) }) {
                return node.reply((), to: resume)
            }
            senders.append((Set(receivers.map(\.connection)), resume))
        case .report(let offence, let id):
            if let peer = peers[id] { node.report(offence, by: peer) }
        case .credit(let merit, let id):
            if let peer = peers[id] { node.credit(merit, to: peer) }
        case .disconnect(let id, let reason):
            if let peer = peers[id] { node.disconnect(peer, reason) }
        case .subscribe(let topic):
            guard !topics.contains(topic), topics.count < Topic.maxCount else { return }
            topics.append(topic)
            node.subscribe(to: topic)
        case .unsubscribe(let topic):
            topics.removeAll { $0 == topic }
            node.unsubscribe(from: topic)
        case .publish(let bytes, let topic): node.publish(bytes, on: topic)
        case .judge(let id, let verdict): node.judge(id, verdict)
        }
    }

    /// Ends all subscriptions of a program that is replaced or detached, because nothing would validate their messages.
    private mutating func closeTopics(_ node: inout CapabilityContext<Self>) {
        for topic in topics { node.unsubscribe(from: topic) }
        topics = []
    }
}

/// An event that a relay reports to its program.
public enum RelayEvent<Content: CapabilityMessage>: Sendable {
    /// The program with this identifier is attached, and receives all events that follow. `peers` are already
    /// connected.
    case attached(UInt64, peers: [Peer])
    /// A peer that shares the capability has connected.
    case joined(Peer)
    /// A decoded message from a peer, with its payload size.
    case received(RelayedMessage<Content>, from: Peer)
    /// A peer has disconnected. Later commands for its connection are ignored.
    case left(Peer)
    /// A message on a topic that the program subscribed to. The node forwards it once the program accepts it.
    case topicMessage(TopicMessage)
}

/// A command that a program sends to its relay.
package enum RelayCommand<Content: CapabilityMessage>: Sendable {
    /// Attaches the program with this identifier, replacing the previous one. It receives all subsequent events.
    case attach(UInt64)
    /// Detaches the program with this identifier and ends its subscriptions. Ignored if it is not the attached one.
    case detach(UInt64)
    /// Sends a message to one peer. Ignored if the peer has disconnected.
    case send(Content, to: ConnectionID)
    /// Sends a message to all peers that share the capability.
    case broadcast(Content)
    /// Sends a message to one peer, or with nil to all, and replies when one of them takes more, or all have left.
    case sendAndWait(Content, to: ConnectionID?, ReplyTo<Void>?)
    /// Reports a peer's offence to the peer book, which may close the connection.
    case report(Offence, by: ConnectionID)
    /// Credits a peer with a merit, which makes it less likely to be rotated out.
    case credit(Merit, to: ConnectionID)
    /// Closes a peer's connection for all capabilities.
    case disconnect(ConnectionID, DisconnectReason)
    /// Subscribes to a topic. Ignored if the program already subscribes to it, or to `Topic.maxCount` topics.
    case subscribe(Topic)
    /// Ends the program's subscription to a topic.
    case unsubscribe(Topic)
    /// Publishes the bytes on a topic that the program subscribes to.
    case publish([UInt8], on: Topic)
    /// Reports the validation result for a `RelayEvent.topicMessage`. Only accepted messages are forwarded.
    case judge(TopicMessageID, TopicVerdict)
}
