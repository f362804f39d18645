import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The subscriptions of a `MessageProtocol`, and the operations that wait for them.
struct TypedTopics: Sendable {
    typealias Context = CapabilityContext<MessageProtocol>

    private struct Subscription: Sendable {
        /// The topic with its scope.
        let topic: Topic
        let options: TopicOptions
        var inbox = TopicInbox()
        var neighbours: [Peer] = []
        /// The topic's flow control state; nil until the node has confirmed the last subscribe or publish.
        var flow: TopicFlow?
        var mayPublish: Bool = true
        // The tickets of waiting operations.
        var subscriber: UInt64?
        var publishers: Deque<UInt64> = []
        var messageReaders: Deque<UInt64> = []
        var eventReaders: Deque<UInt64> = []

        /// Completes the operations that can proceed.
        mutating func advance(_ pending: inout PendingOperations, _ node: inout Context) {
            while let reader = messageReaders.first, case .topic(.nextMessages(_, let limit)) = pending[reader],
                let message = inbox.popMessages(limit: messageReaders.count > 1 ? 1 : limit)
            {
                pending.succeed(messageReaders.removeFirst(), .init(topic: message), &node)
            }
            while !eventReaders.isEmpty, let event = inbox.popEvent(of: topic) {
                pending.succeed(eventReaders.removeFirst(), .init(topic: event), &node)
            }
            if flow != nil, let ticket = subscriber.take() { pending.succeed(ticket, .init(), &node) }
            while let ticket = publishers.first {
                if !mayPublish { pending.fail(ticket, .unsubscribed, &node) }
                if case .topic(.publish(let value, _, _)) = pending[ticket] {
                    guard flow == .idle || flow == .sending else { return }
                    flow = nil
                    let publication = TopicPublication(value, nonce: node.random.next(), on: topic, key: options.key)
                    node.publish(publication.bytes, on: topic)
                    pending.succeed(ticket, .init(), &node)
                }
                publishers.removeFirst()
            }
        }
    }

    /// The prefix of topics that aren't scoped to an application, because nodes relay them for browser tabs, which
    /// share no application's capability.
    private static let sharedPrefix: String = "browser/"

    private var subscriptions: [Topic: Subscription] = [:]
    private var flushes: [(ticket: UInt64, topic: Topic?)] = []
    /// The messages that were dropped unread.
    private(set) var droppedCount: UInt64 = 0

    /// The neighbours on the topics whose messages haven't all been acknowledged.
    var awaitedNeighbours: [Peer] { subscriptions.values.filter { $0.flow != .idle }.flatMap(\.neighbours) }

    mutating func perform(
        _ operation: TopicOperation, ticket: UInt64, application: CapabilityName, _ pending: inout PendingOperations,
        _ node: inout Context
    ) {
        func wait(in queue: WritableKeyPath<Subscription, Deque<UInt64>>, of topic: Topic) {
            guard subscriptions.keys.contains(topic) else { return pending.fail(ticket, .unsubscribed, &node) }
            subscriptions[topic]?[keyPath: queue].append(ticket)
            subscriptions[topic]?.advance(&pending, &node)
        }
        switch operation {
        case .subscribe(let options):
            var topic = options.topic
            guard !subscriptions.keys.contains(topic) else {
                return pending.fail(ticket, .subscriptionRefused("the node already subscribes to \(topic)"), &node)
            }
            topic.isTyped = true
            if !topic.bytes.starts(with: Self.sharedPrefix.utf8) { topic.scope = application.name }
            subscriptions[topic] = Subscription(topic: topic, options: options, subscriber: ticket)
            node.subscribe(to: topic)
        case .endPublishing(let topic):
            subscriptions[topic]?.mayPublish = false
            subscriptions[topic]?.advance(&pending, &node)
            pending.succeed(ticket, .init(), &node)
        case .unsubscribe(let topic):
            end(topic, with: .unsubscribed, &pending, &node)
            pending.succeed(ticket, .init(), &node)
        case .publish(_, let topic, let timeout):
            wait(in: \.publishers, of: topic)
            if pending[ticket] != nil { pending.setDeadline(node.now + timeout, of: ticket, &node) }
        case .nextMessages(let topic, _): wait(in: \.messageReaders, of: topic)
        case .unread(let batch, let topic):
            subscriptions[topic]?.inbox.prepend(batch)
            subscriptions[topic]?.advance(&pending, &node)
            pending.succeed(ticket, .init(), &node)
        case .nextEvent(let topic): wait(in: \.eventReaders, of: topic)
        case .neighbours(let topic):
            pending.succeed(ticket, .init(peers: subscriptions[topic]?.neighbours ?? []), &node)
        case .flush(let topic, let timeout):
            flushes.append((ticket, topic))
            pending.setDeadline(node.now + timeout, of: ticket, &node)
            completeFlushes(&pending, &node)
        }
    }

    /// Forgets an operation that was cancelled or has timed out.
    mutating func abandon(_ operation: TopicOperation, ticket: UInt64) {
        switch operation {
        case .nextMessages(let topic, _): subscriptions[topic]?.messageReaders.removeAll { $0 == ticket }
        case .nextEvent(let topic): subscriptions[topic]?.eventReaders.removeAll { $0 == ticket }
        case .flush: flushes.removeAll { $0.ticket == ticket }
        case .subscribe, .endPublishing, .unsubscribe, .publish, .neighbours, .unread: break
        }
    }

    /// A malformed or unsigned message is no offence, because earlier releases forward it without these checks.
    mutating func receive(_ message: TopicMessage, _ pending: inout PendingOperations, _ node: inout Context)
        -> TopicVerdict
    {
        let topic = message.topic
        guard let options = subscriptions[topic]?.options, let publication = TopicPublication(message.bytes) else {
            return .ignore
        }
        defer { subscriptions[topic]?.advance(&pending, &node) }
        let sender = TopicSender(peer: message.peer, author: options.key == nil ? nil : publication.author(on: topic))
        guard options.key == nil || sender.author != nil else {
            subscriptions[topic]?.inbox.recordLoss(of: 1)
            return .ignore
        }
        switch options.validate(publication.value, sender) {
        case .accept:
            droppedCount += UInt64(subscriptions[topic]?.inbox.append(publication.value, from: sender) ?? 0)
            return .accept
        case .ignore: return .ignore
        case .reject: return .reject
        case nil:
            // Forward what this version can't decode, because nodes with a newer version may depend on this relay.
            subscriptions[topic]?.inbox.recordLoss(of: 1)
            node.forwardUnvalidated(message)
            return .later
        }
    }

    mutating func handle(_ event: TopicEvent, _ pending: inout PendingOperations, _ node: inout Context) {
        let topic = event.topic
        switch event.change {
        case .joined: subscriptions[topic]?.inbox.append(event)
        case .neighbourUp(let peer):
            subscriptions[topic]?.neighbours.append(peer)
            subscriptions[topic]?.inbox.append(event)
        case .neighbourDown(let peer):
            subscriptions[topic]?.neighbours.removeAll { $0 == peer }
            subscriptions[topic]?.inbox.append(event)
        case .lagged(let count): subscriptions[topic]?.inbox.recordLoss(of: count)
        case .refused(let reason): end(topic, with: .subscriptionRefused(reason), &pending, &node)
        case .flow(let flow): subscriptions[topic]?.flow = flow
        }
        subscriptions[topic]?.advance(&pending, &node)
        completeFlushes(&pending, &node)
    }

    private mutating func end(
        _ topic: Topic, with error: MessageError, _ pending: inout PendingOperations, _ node: inout Context
    ) {
        guard let ended = subscriptions.removeValue(forKey: topic) else { return }
        node.unsubscribe(from: topic)
        if let ticket = ended.subscriber { pending.fail(ticket, error, &node) }
        for ticket in [ended.publishers, ended.messageReaders, ended.eventReaders].joined() {
            pending.fail(ticket, error, &node)
        }
        completeFlushes(&pending, &node)
    }

    private mutating func completeFlushes(_ pending: inout PendingOperations, _ node: inout Context) {
        for flush in exchange(&flushes, with: []) {
            if subscriptions.values.contains(where: { $0.flow != .idle && $0.topic == flush.topic ?? $0.topic }) {
                flushes.append(flush)
            } else {
                pending.succeed(flush.ticket, .init(), &node)
            }
        }
    }
}
