package import StarlingDevP2P
package import StarlingEthCrypto

/// An application's operation on a typed topic.
package enum TopicOperation: Sendable {
    case subscribe(TopicOptions)
    /// Refuses further messages, so that a `flush` before `unsubscribe` can complete.
    case endPublishing(Topic)
    case unsubscribe(Topic)
    case publish(EncodedValue, on: Topic, timeout: Duration)
    /// Completes with at least one message, and at most `limit`.
    case nextMessages(Topic, limit: Int)
    /// Puts the rest of a batch back, for another reader.
    case unread([TopicDelivery], Topic)
    case nextEvent(Topic)
    case neighbours(Topic)
    /// Completes when every neighbour has acknowledged the published messages of a topic, or of all topics.
    case flush(Topic?, timeout: Duration)
}

/// The result of `nextMessages` or `nextEvent`.
package enum TopicOutcome: Sendable {
    case messages([TopicDelivery])
    case event(TopicEvent)
}

/// A received message, before its decoding.
package struct TopicDelivery: Sendable {
    package let value: EncodedValue
    package let sender: TopicSender
    /// The number of messages that were missed before it.
    package var dropped: Int = 0
}

/// The settings of a subscription.
package struct TopicOptions: Sendable {
    package let topic: Topic
    /// The key that signs this node's messages; nil for a topic without signatures.
    let key: PrivateKey?
    /// Returns nil for a message that this version of the application can't decode.
    let validate: @Sendable (EncodedValue, TopicSender) -> TopicValidation?

    package init<Value: P2PMessage>(
        _ name: String, key: PrivateKey?,
        decode: @escaping @Sendable (EncodedValue) throws -> Value = { try $0.decode() },
        validate: @escaping @Sendable (Value, TopicSender) -> TopicValidation
    ) throws(MessageError) {
        guard let topic = Topic(bytes: name.utf8) else {
            throw .subscriptionRefused("the topic name has \(name.utf8.count) bytes; use 1 to \(Topic.maxBytes)")
        }
        self.topic = topic
        self.key = key
        self.validate = { value, sender in (try? decode(value)).map { validate($0, sender) } }
    }
}
