public import DevP2P
import SansIO

/// `topics/1`: messages between capabilities of nodes any number of hops apart (docs/specs/topics-1.md).
///
/// `TopicMesh` decides which peers get a message. This type encodes its decisions, maps each peer's topic numbers, and
/// stores the content of messages. It doesn't validate: it emits each message once as an event, and relays it after its
/// owner has accepted it with `judge`.
public struct TopicsCapability: Capability {
    /// The messages of `topics/1`.
    public typealias Message = TopicsMessage

    /// The events that the capability emits to the node.
    public enum Event: Sendable {
        /// A message on a topic, for the capability that owns the topic.
        case message(TopicMessage, owner: Int)
        /// Dial candidates from a prune of a peer with a good score. The addresses are unverified.
        case contacts([MeshContact], from: Peer)
    }

    /// `topics/1`.
    public static let name = CapabilityName("topics", version: 1)
    /// The ingress limits, which admit a message of the maximum size plus its envelope.
    public static let limits = IngressLimits(
        maxMessageBytes: (1 << 20) + 1_024, maxBufferedBytes: 4 << 20, maxBufferedMessages: 256)

    var mesh: TopicMesh
    var members = MeshMembers()
    var states: [ConnectionID: PeerState] = [:]
    /// The topics of this node by number.
    var topics: [OpenTopic?] = []
    /// The content of messages, as long as the mesh remembers them.
    var contents: [TopicMessageID: Content] = [:]

    struct PeerState: Sendable {
        /// The topics of the peer by its numbers.
        var topics: [UInt64: Topic] = [:]
        /// The numbers of topics that the peer has left. Messages that still use them are no offence: they were already
        /// in flight.
        var closedTopics: Set<UInt64> = []
        var published: TokenBucket
    }

    struct OpenTopic: Sendable {
        let topic: Topic
        /// The capability's index in the node's list of hosts.
        let owner: Int
        var reportedSubscribers = PeerSet()
    }

    struct Content: Sendable {
        let topic: Int
        let bytes: ArraySlice<UInt8>
    }

    public init(limits: TopicLimits = TopicLimits()) { mesh = TopicMesh(limits: limits) }

    public mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        let limits = mesh.limits
        states[peer.connection] = PeerState(
            published: TokenBucket(burst: limits.publishBurst, perSecond: limits.publishPerSecond, now: node.now))
        let takesPart = members.join(peer, &mesh, &node)
        let subscriptions = subscriptions.filter { $0.topic.admits(peer) }
        if takesPart, !subscriptions.isEmpty { node.send(.subscribe(subscriptions), to: peer) }
        carryOut(&node)
    }

    public mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        states[peer.connection] = nil
        members.leave(peer, &mesh, &node)
        carryOut(&node)
    }

    public mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message {
        case .subscribe(let topics): receivedSubscriptions(topics, from: peer, &node)
        case .unsubscribe(let numbers): receivedEnd(of: numbers, from: peer)
        case .graft(let numbers):
            for number in numbers {
                guard let ours = meaning(of: number, from: peer, &node) else { continue }
                mesh.receivedGraft(ours, from: peer.connection, now: node.now, random: &node.random)
            }
        case .prune(let number, let prune):
            guard let ours = meaning(of: number, from: peer, &node) else { break }
            let contacts = members.received(prune, of: ours, from: peer, &mesh, &node)
            if !contacts.isEmpty { node.emit(.contacts(contacts, from: peer)) }
        case .have(let number, let ids):
            guard let ours = meaning(of: number, from: peer, &node) else { break }
            mesh.receivedHave(ids, topic: ours, from: peer.connection, now: node.now)
        case .want(let ids): mesh.receivedWant(ids, from: peer.connection)
        case .dontWant(let ids): mesh.receivedDontWant(ids, from: peer.connection)
        case .publish(let number, let bytes): receivedContent(bytes, number, from: peer, &node)
        }
        carryOut(&node)
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        mesh.deadlineReached(now: node.now, random: &node.random)
        carryOut(&node)
    }

    /// Carries out the mesh's actions, and updates the deadline.
    mutating func carryOut(_ node: inout CapabilityContext<Self>) {
        for action in mesh.takeActions() {
            switch action {
            case .have(let topic, let ids, let connection):
                for part in ids.parts(of: TopicLimits.maxIDs) {
                    members.send(.have(topic: UInt64(topic), part), to: [connection], &node)
                }
            case .send(let id, let connections):
                guard let content = contents[id] else { continue }
                members.send(.publish(topic: UInt64(content.topic), content.bytes), to: connections, &node)
            case .forget(let id): contents[id] = nil
            case .graft, .prune, .want, .dontWant, .offence: members.carryOut(action, &node)
            }
        }
        node.deadline = mesh.deadline
    }
}
