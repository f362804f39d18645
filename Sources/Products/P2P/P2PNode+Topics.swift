import StarlingDevP2P
public import StarlingMessaging

extension P2PNode {
    /// Subscribes to a topic, whose messages reach all of this application's subscribers over any number of hops.
    ///
    /// - Parameters:
    ///   - topic: a name of 1 to 64 bytes that no other capability of this node subscribes to.
    ///   - isValid: whether to accept and forward a message. It runs on the node's event loop, so it must be fast.
    public func subscribe<Value: P2PMessage>(
        to topic: String, of type: Value.Type, isValid: @escaping @Sendable (Value) -> Bool = { _ in true }
    ) async throws(MessageError) -> P2PTopic<Value> {
        try await subscribe(to: topic, of: type, signed: false) { value, _ in isValid(value) ? .accept : .ignore }
    }

    /// Subscribes to a topic with signed messages, or with a validator that sees the sender.
    ///
    /// - Parameters:
    ///   - topic: a name of 1 to 64 bytes that no other capability of this node subscribes to.
    ///   - signed: whether to sign messages with the node's key, and drop those without a valid signature.
    ///   - validate: decides whether a message is delivered and forwarded. It runs on the node's event loop, so it must be fast.
    @_disfavoredOverload
    public func subscribe<Value: P2PMessage>(
        to topic: String, of type: Value.Type, signed: Bool = false,
        validate: @escaping @Sendable (Value, TopicSender) -> TopicValidation = { _, _ in .accept }
    ) async throws(MessageError) -> P2PTopic<Value> {
        let options = try TopicOptions(
            topic, key: signed ? service.configuration.node.key : nil, decode: { [log] in try log.decode($0) },
            validate: validate)
        try await perform(.topic(.subscribe(options)))
        return P2PTopic(node: self, topic: options.topic)
    }
}
