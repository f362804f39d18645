public import DevP2P
import RLP
import SansIO

// Typed topics. A publication is `[nonce, payload]`, because topics/1 treats equal bytes as one message.
extension MessageProtocol {
    /// Half of the rate that topics/1 accepts from a peer, which leaves capacity for forwarded messages.
    private static let publishBytesPerSecond: Double = 2 * 1_048_576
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

    /// Publishes now, or when the rate limit allows.
    mutating func schedulePublication(_ ticket: UInt64, bytes: Int, _ node: inout Context) {
        let duration: Duration = .seconds(Double(bytes + Envelope.overhead) / Self.publishBytesPerSecond)
        publishedUntil = max(publishedUntil, node.now) + duration
        let excess: Duration = publishedUntil - node.now - Self.publishBurst
        guard excess > .zero else { return publish(ticket, &node) }
        pending.setDeadline(node.now + excess, of: ticket, &node)
    }

    mutating func publish(_ ticket: UInt64, _ node: inout Context) {
        guard case .publish(let payload, let topic) = pending[ticket] else { return }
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
