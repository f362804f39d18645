public import DevP2P
import EthCrypto
import SansIO

// Subscriptions and messages of this node's capabilities.
extension TopicsCapability {
    /// All topics of this node with their numbers.
    var subscriptions: [TopicSubscription] {
        topics.enumerated().compactMap { number, open in
            open.map { TopicSubscription(number: UInt64(number), topic: $0.topic) }
        }
    }

    /// Subscribes a capability to a topic. Does nothing if the topic has an owner, or if the node has `Topic.maxCount`
    /// topics.
    ///
    /// - Parameter owner: the capability's index in the node's list of hosts.
    public mutating func subscribe(to topic: Topic, owner: Int, _ node: inout CapabilityContext<Self>) {
        guard number(of: topic) == nil else { return }
        let number = topics.firstIndex { $0 == nil } ?? topics.count
        guard number < Topic.maxCount else { return }
        if number == topics.count { topics.append(nil) }
        topics[number] = OpenTopic(topic: topic, owner: owner)
        mesh.join(number)
        // A Subscribe must precede any graft that uses the number.
        let receivers = node.peers.filter { mesh.knows($0.connection) && topic.admits($0) }
        node.broadcast(.subscribe([TopicSubscription(number: UInt64(number), topic: topic)]), to: receivers)
        for peer in receivers where states[peer.connection]?.topics.values.contains(topic) == true {
            mesh.peerSubscribed(peer.connection, to: number, now: node.now)
        }
        carryOut(&node)
    }

    /// Ends a capability's subscription.
    public mutating func unsubscribe(from topic: Topic, owner: Int, _ node: inout CapabilityContext<Self>) {
        guard let number = number(of: topic), topics[number]?.owner == owner else { return }
        mesh.leave(number, now: node.now)
        carryOut(&node)
        topics[number] = nil
        contents = contents.filter { $0.value.topic != number }
        let receivers = node.peers.filter { mesh.knows($0.connection) }
        node.broadcast(.unsubscribe([UInt64(number)]), to: receivers)
    }

    /// Publishes a capability's message to all subscribers. Does nothing if the message is larger than
    /// `TopicLimits.maxMessageBytes` or was sent before, or if another capability owns the topic.
    public mutating func publish(
        _ bytes: [UInt8], on topic: Topic, owner: Int, _ node: inout CapabilityContext<Self>
    ) {
        guard let number = number(of: topic), topics[number]?.owner == owner,
            bytes.count <= mesh.limits.maxMessageBytes
        else { return }
        let id = Self.messageID(bytes, topic)
        guard !mesh.hasSeen(id) else { return }
        contents[id] = Content(topic: number, bytes: bytes[...])
        mesh.publish(id, bytes: bytes.count, topic: number, now: node.now)
        carryOut(&node)
    }

    /// Applies the verdict of a topic's owner on a message.
    public mutating func judge(
        _ id: TopicMessageID, _ verdict: TopicVerdict, owner: Int, _ node: inout CapabilityContext<Self>
    ) {
        guard let content = contents[id], topics[content.topic]?.owner == owner, verdict != .later else {
            return
        }
        mesh.validated(id, verdict)
        if verdict != .accept { contents[id] = nil }
        carryOut(&node)
    }

    /// Discards a message that its owner couldn't validate, so that the next copy is requested and delivered again.
    package mutating func discard(_ id: TopicMessageID, _ node: inout CapabilityContext<Self>) {
        mesh.lost(id, now: node.now)
        carryOut(&node)
    }

    /// The first 16 bytes of the Keccak-256 hash of name, zero byte and content.
    package static func messageID(_ bytes: some Collection<UInt8>, _ topic: Topic) -> TopicMessageID {
        TopicMessageID(prefixOf: Keccak256.hash(topic.bytes + [0] + bytes))
    }

    func number(of topic: Topic) -> Int? { topics.firstIndex { $0?.topic == topic } }
}
