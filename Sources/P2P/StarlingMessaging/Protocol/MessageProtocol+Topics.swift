import DequeModule
public import DevP2P
import RLP
import SansIO

// Typed topics. A publication is `[nonce, payload]`, because topics/1 treats equal bytes as one message.
extension MessageProtocol {
    /// Half of the rate that topics/1 accepts from a peer, which leaves capacity for forwarded messages.
    private static let publishBytesPerSecond: Double = 2 * 1_048_576
    /// Limits small messages to 256 per second, because topics/1 also limits the announcements that each message causes.
    private static let minPublicationBytes: Int = 8 << 10
    /// How far publishing may run ahead of that rate.
    private static let publishBurst: Duration = .seconds(1)

    mutating func subscribe(
        _ ticket: UInt64, to topic: Topic, _ validate: @escaping @Sendable ([UInt8]) -> Bool,
        _ node: inout Context
    ) {
        guard validators[topic] == nil else {
            return pending.fail(ticket, .subscriptionRefused("the node already subscribes to \(topic)"), &node)
        }
        guard validators.count < Topic.maxCount else {
            let reason: String = "the limit of \(Topic.maxCount) topics is reached; unsubscribe from one"
            return pending.fail(ticket, .subscriptionRefused(reason), &node)
        }
        validators[topic] = validate
        node.subscribe(to: topic)
        pending.succeed(ticket, .init(), &node)
    }

    mutating func unsubscribe(_ ticket: UInt64, from topic: Topic, _ node: inout Context) {
        validators[topic] = nil
        node.unsubscribe(from: topic)
        for reader in inbox.remove(.topic(topic)) { pending.fail(reader, .unsubscribed, &node) }
        pending.succeed(ticket, .init(), &node)
    }

    /// Publishes what the rate limit allows, and discards cancelled publications at the front of the queue.
    mutating func publishQueued(_ node: inout Context) {
        while let ticket = queuedPublications.first {
            if case .publish(let payload, let topic) = pending[ticket] {
                let start: Instant = max(publishedUntil, node.now)
                let wait: Duration = start - node.now - Self.publishBurst
                guard wait <= .zero else { return pending.retry(at: node.now + wait, &node) }
                let bytes: Int = max(payload.count, Self.minPublicationBytes)
                publishedUntil = start + .seconds(Double(bytes) / Self.publishBytesPerSecond)
                publish(payload, on: topic, ticket: ticket, &node)
            }
            queuedPublications.removeFirst()
        }
    }

    private mutating func publish(_ payload: [UInt8], on topic: Topic, ticket: UInt64, _ node: inout Context) {
        guard validators[topic] != nil else { return pending.fail(ticket, .unsubscribed, &node) }
        let nonce: UInt64 = node.random.next()
        var writer: RLPWriter = RLPWriter()
        writer.list { list in
            list.write(nonce)
            list.write(payload)
        }
        node.publish(writer.bytes, on: topic)
        pending.succeed(ticket, .init(), &node)
    }

    /// An invalid message isn't an offence: the peer that forwarded it may run a version of the application that accepts it.
    public mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        let payload: [UInt8]? = try? WireError.decodeList(message.bytes[...]) { (list) throws(RLPError) in
            _ = try list.read(UInt64.self)
            return Array(try list.readBytes())
        }
        guard let payload, validators[message.topic]?(payload) == true else { return .ignore }
        inbox.append(Inbox.Entry(payload: payload, peer: message.peer), to: .topic(message.topic))
        deliver(from: .topic(message.topic), &node)
        return .accept
    }
}
