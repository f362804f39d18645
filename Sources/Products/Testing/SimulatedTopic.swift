public import StarlingP2P
public import StarlingSimulator

extension Simulation {
    /// Subscribes a node with a `MessageProtocol` to a topic, like `P2PNode.subscribe`.
    public func subscribe<Value: P2PMessage>(
        _ node: SimulatedNode, to topic: String, of type: Value.Type, signed: Bool = false,
        validate: @escaping @Sendable (Value, TopicSender) -> TopicValidation = { _, _ in .accept }
    ) throws(MessageError) -> SimulatedTopic<Value> {
        let options = try TopicOptions(topic, key: signed ? node.configuration.key : nil, validate: validate)
        try perform(.topic(.subscribe(options)), at: node, within: .zero)
        return SimulatedTopic(simulation: self, node: node, topic: options.topic)
    }
}

/// A simulated node's subscription, with the operations of `P2PTopic`. Each runs the simulation until it completes.
public struct SimulatedTopic<Value: P2PMessage> {
    /// A message from another node.
    public struct Received: Sendable {
        /// The decoded message.
        public let value: Value
        /// The neighbour that delivered it.
        public let peer: Peer
        /// The node that signed it; nil unless the subscription is `signed`.
        public let author: NodeID?
        /// The number of messages missed since the previous one. It is an estimate, like `TopicEvent.count`.
        public let dropped: Int
    }

    let simulation: Simulation
    let node: SimulatedNode
    let topic: Topic

    /// Publishes a message. Throws `backpressure` if no neighbour is ready for it in time.
    public func publish(_ message: Value, timeout: Duration = .seconds(60)) throws(MessageError) {
        try perform(.publish(EncodedValue(message), on: topic, timeout: timeout.clampedTimeout), within: timeout)
    }

    /// Waits until every neighbour has received the published messages, has lagged or has left.
    /// Throws `backpressure` if that takes too long.
    public func flush(timeout: Duration = .seconds(60)) throws(MessageError) {
        try perform(.flush(topic, timeout: timeout.clampedTimeout), within: timeout)
    }

    /// Returns the next message. Throws `timedOut` if none arrives in time.
    public func receive(timeout: Duration = .seconds(10)) throws(MessageError) -> Received {
        guard case .messages(let batch) = try perform(.nextMessages(topic, limit: 1), within: timeout),
            let message = batch.first
        else {
            throw .unsubscribed
        }
        return Received(
            value: try message.value.decode(), peer: message.sender.peer, author: message.sender.author,
            dropped: message.dropped)
    }

    /// Returns the next event. Throws `timedOut` if none occurs in time.
    public func nextEvent(timeout: Duration = .seconds(10)) throws(MessageError) -> TopicEvent {
        guard case .event(let event) = try perform(.nextEvent(topic), within: timeout) else { throw .unsubscribed }
        return event
    }

    /// Ends the subscription at once. Neighbours that still lack published messages lag.
    public func unsubscribe() { _ = try? perform(.unsubscribe(topic), within: .zero) }

    @discardableResult
    private func perform(_ operation: TopicOperation, within timeout: Duration) throws(MessageError) -> TopicOutcome? {
        try simulation.perform(.topic(operation), at: node, within: timeout).topic
    }
}
