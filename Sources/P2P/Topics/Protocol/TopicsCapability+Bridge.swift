package import DevP2P

// The bridge from `topics/2` to peers that have only `topics/1`: browser tabs and earlier releases.
extension TopicsCapability {
    /// Creates the capability with a node's limits. The burst limits admit the traffic that an honest peer accumulates
    /// during the longest stall that a connection survives.
    package init(timeoutScale: Int) {
        var limits = TopicLimits().scaled(by: timeoutScale)
        let pause = Int(ConnectionLimits.standard.idle.components.seconds) * timeoutScale
        limits.publishBurst += limits.publishPerSecond * Double(pause)
        limits.maxDontWantIDs *= pause
        self.init(limits: limits)
    }

    /// Whether this capability stores the message's content.
    package func stores(_ id: TopicMessageID) -> Bool { contents.keys.contains(id) }

    /// Sends a message that `topics/2` has accepted to all subscribers.
    package mutating func forward(
        _ id: TopicMessageID, _ bytes: [UInt8], on topic: Topic, _ node: inout CapabilityContext<Self>
    ) {
        guard let number = number(of: topic) else { return }
        contents[id] = Content(topic: number, bytes: bytes[...])
        mesh.publish(id, bytes: bytes.count, topic: number, now: node.now)
        carryOut(&node)
    }

    /// Returns the subscribers of each topic whose subscribers have changed since the last call.
    package mutating func takeChangedSubscribers() -> [(topic: Topic, peers: [Peer])] {
        topics.indices.compactMap { number in
            guard let open = topics[number], let current = mesh.topics[number]?.subscribers,
                current != open.reportedSubscribers
            else { return nil }
            topics[number]?.reportedSubscribers = current
            return (open.topic, mesh.connections(current).compactMap { members[$0] })
        }
    }
}
