import DevP2P
import SansIO

// Subscriptions and messages of peers.
extension TopicsCapability {
    mutating func receivedSubscriptions(
        _ subscriptions: [TopicSubscription], from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        for subscription in subscriptions {
            let known = states[peer.connection]?.topics ?? [:]
            guard subscription.number < UInt64(Topic.maxCount), known[subscription.number] == nil,
                !known.values.contains(subscription.topic)
            else {
                return node.report(
                    .protocolBreach.detailed("the topic or its number is repeated or out of range"), by: peer)
            }
            states[peer.connection]?.topics[subscription.number] = subscription.topic
            states[peer.connection]?.closedTopics.remove(subscription.number)
            if let ours = number(of: subscription.topic, for: peer) {
                mesh.peerSubscribed(peer.connection, to: ours, now: node.now)
            }
        }
    }

    /// Handles an Unsubscribe. Numbers that were never subscribed are ignored.
    mutating func receivedEnd(of numbers: [UInt64], from peer: Peer) {
        for number in numbers {
            guard let topic = states[peer.connection]?.topics.removeValue(forKey: number) else { continue }
            states[peer.connection]?.closedTopics.insert(number)
            if let ours = self.number(of: topic) { mesh.peerUnsubscribed(peer.connection, from: ours) }
        }
    }

    /// Translates a peer's topic number to this node's number; nil if either side isn't subscribed. It reports an
    /// offence only if the peer never subscribed with that number.
    func meaning(of number: UInt64, from peer: Peer, _ node: inout CapabilityContext<Self>) -> Int? {
        guard let state = states[peer.connection] else { return nil }
        guard let topic = state.topics[number] else {
            if !state.closedTopics.contains(number) {
                node.report(.protocolBreach.detailed("the topic number was never subscribed"), by: peer)
            }
            return nil
        }
        return self.number(of: topic, for: peer)
    }

    /// This node's number for a topic; nil if the topic's scope excludes the peer.
    private func number(of topic: Topic, for peer: Peer) -> Int? {
        number(of: topic).flatMap { topics[$0]?.topic.admits(peer) == true ? $0 : nil }
    }

    mutating func receivedContent(
        _ bytes: ArraySlice<UInt8>, _ number: UInt64, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        guard bytes.count <= mesh.limits.maxMessageBytes else { return node.report(.oversizedMessage, by: peer) }
        // Small messages have a minimum cost.
        let price = Double(bytes.count + 256)
        guard states[peer.connection]?.published.take(price, now: node.now) == true else {
            return node.report(.spam, by: peer)
        }
        guard let ours = meaning(of: number, from: peer, &node), let open = topics[ours] else { return }
        let id = Self.messageID(bytes, open.topic)
        let wasDiscarded = mesh.isLost(id)
        let reception = mesh.received(id, bytes: bytes.count, topic: ours, from: peer.connection, now: node.now)
        guard reception == .new || reception == .duplicate && wasDiscarded else { return }
        let copy = Array(bytes)
        contents[id] = Content(topic: ours, bytes: copy[...])
        node.emit(.message(TopicMessage(topic: open.topic, id: id, bytes: copy, from: peer), owner: open.owner))
    }
}
