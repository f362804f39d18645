import NIOCore
public import StarlingDevP2P
import StarlingNodeCore
import Synchronization

/// A capability whose events are read with `for await`.
///
///     let chat = AsyncCapability<ChatMessage>(CapabilityName("chat", version: 1))
///     try await service.register(chat)
///     try await service.start()
///     for await event in chat {
///         if case .received(let message, let peer) = event { await chat.send(message, to: peer) }
///     }
///
/// It is slower than a `Capability`: each event wakes a task on another executor, and each `send` hops to the node's
/// event loop and back, which takes microseconds instead of nanoseconds. Other messages may arrive between a message
/// and your response. It can't run in the simulator, because task scheduling isn't deterministic, so implement
/// consensus protocols as a `Capability`.
///
/// Only one task may iterate at a time. The buffer of unread messages is bounded; messages that don't fit are dropped,
/// and reported by a `lost` event, like the messages that a topic has missed.
public final class AsyncCapability<Message: CapabilityMessage>: AsyncSequence, Sendable {
    /// An event: a peer joined or left, a peer or topic message arrived, or messages were dropped.
    public typealias Event = RelayQueue<Message>.Item
    /// The sequence's element type, the same as `Event`.
    public typealias Element = Event

    let relay: Relay<Message>
    private let state: Mutex<State>

    private struct State: Sendable {
        var queue: RelayQueue<Message>
        var reader: CheckedContinuation<Event?, Never>?
        /// The task that has last read an event, and its last `send`.
        var readingTask: Int?
        var waitingReader: AsyncStream<Never>.Continuation?
        var driver: NodeDriver?
        var isFinished = false
    }

    /// Creates a capability. Register it with `NodeService.register`.
    ///
    /// - Parameters:
    ///   - maxQueuedMessages: the maximum number of unread messages.
    ///   - maxQueuedBytes: their maximum total size, in bytes as received.
    public init(
        _ name: CapabilityName, limits: IngressLimits = .standard, maxQueuedMessages: Int = 1024,
        maxQueuedBytes: Int = 16 << 20
    ) {
        let descriptor = CapabilityDescriptor(name: name, messageCount: Message.reservedIDs, limits: limits)
        relay = Relay(descriptor, attachment: 0)
        state = Mutex(State(queue: RelayQueue(maxMessages: maxQueuedMessages, maxBytes: maxQueuedBytes)))
    }

    // MARK: To the node

    /// Sends a message to one peer, and returns once the peer takes more, or has left, or the task is cancelled.
    ///
    /// The task that reads the events waits only while there are none, so that a slow peer can't delay the others. Send large amounts
    /// from another task: a peer that falls 24 MiB behind is disconnected.
    public func send(_ message: Message, to peer: Peer) async { await send(message, to: peer.connection) }

    /// Sends a message to all peers that share the capability, and waits like `send` until the fastest one takes more.
    public func broadcast(_ message: Message) async { await send(message, to: nil) }

    private func send(_ message: Message, to connection: ConnectionID?) async {
        // Unlike a continuation, a stream also ends when the task is cancelled.
        let resumed = AsyncStream<Never>.makeStream()
        let task = Self.currentTask
        let mayWait = state.withLock { state in
            guard state.readingTask == task else { return true }
            state.waitingReader = resumed.continuation
            return state.queue.isEmpty
        }
        let resume: ReplyTo<Void>? = mayWait ? ReplyTo { resumed.continuation.finish() } : nil
        guard await submit(.sendAndWait(message, to: connection, resume)), mayWait else { return }
        for await _ in resumed.stream {}
    }

    private static var currentTask: Int? { withUnsafeCurrentTask { $0?.hashValue } }

    /// Reports an offence to the peer book, which may disconnect the peer.
    public func report(_ offence: Offence, by peer: Peer) async {
        await submit(.report(offence, by: peer.connection))
    }

    /// Credits a peer with a merit, which makes it less likely to be replaced.
    public func credit(_ merit: Merit, to peer: Peer) async { await submit(.credit(merit, to: peer.connection)) }

    /// Closes the peer's connection, which affects all capabilities.
    public func disconnect(_ peer: Peer, _ reason: DisconnectReason) async {
        await submit(.disconnect(peer.connection, reason))
    }

    /// Subscribes to a topic. Its messages, which may originate several hops away, are then delivered as events.
    /// Ignored if another capability on this node subscribes to the topic, or the node has too many topics.
    public func subscribe(to topic: Topic) async { await submit(.subscribe(topic)) }

    /// Unsubscribes from a topic.
    public func unsubscribe(from topic: Topic) async { await submit(.unsubscribe(topic)) }

    /// Publishes a message on a topic that this capability has subscribed to. If that fails, for example above 1 MiB, the node
    /// emits a `NodeEvent` whose `topicEvent` is `refused`.
    public func publish(_ bytes: [UInt8], on topic: Topic) async { await submit(.publish(bytes, on: topic)) }

    /// Reports a topic message's validation result. Without a verdict in about ten seconds, it isn't forwarded.
    public func judge(_ message: TopicMessage, _ verdict: TopicVerdict) async {
        await submit(.judge(message.id, verdict))
    }

    /// Returns whether the node has handled the command.
    @discardableResult
    private func submit(_ command: RelayCommand<Message>) async -> Bool {
        guard let driver = state.withLock({ $0.driver }) else { return false }
        let name = relay.descriptor.name
        return (try? await driver.home.submit { driver.handle(.command(name, command)) }.get()) != nil
    }

    // MARK: From the node

    /// Returns an iterator over the events. Only one task may use it at a time.
    public func makeAsyncIterator() -> Iterator { Iterator(capability: self) }

    /// An iterator over the capability's events.
    public struct Iterator: AsyncIteratorProtocol {
        let capability: AsyncCapability

        /// Returns the next event, or nil once the node has stopped or the task is cancelled.
        public func next() async -> Event? { await capability.next() }
    }

    private func next() async -> Event? {
        let task = Self.currentTask
        return await withTaskCancellationHandler {
            await withCheckedContinuation { reader in
                let event: Event?? = state.withLock { state in
                    state.readingTask = task
                    if let event = state.queue.popFirst() { return .some(event) }
                    if state.isFinished || Task.isCancelled { return .some(nil) }
                    precondition(state.reader == nil, "one task at a time reads an AsyncCapability")
                    state.reader = reader
                    return nil
                }
                if let event { reader.resume(returning: event) }
            }
        } onCancel: {
            takeReader()?.resume(returning: nil)
        }
    }

    private func takeReader() -> CheckedContinuation<Event?, Never>? { state.withLock { $0.reader.take() } }

    private func updateQueue(_ change: (inout RelayQueue<Message>) -> Void) {
        let waiting: (CheckedContinuation<Event?, Never>, Event)? = state.withLock { state in
            change(&state.queue)
            guard let reader = state.reader, let next = state.queue.popFirst() else { return nil }
            state.reader = nil
            return (reader, next)
        }
        state.withLock { $0.waitingReader.take() }?.finish()
        if let (reader, event) = waiting { reader.resume(returning: event) }
    }
}

extension AsyncCapability: ServiceAttachment {
    func open(on driver: NodeDriver) async throws(BindError) {
        state.withLock { $0.driver = driver }
        let name = relay.descriptor.name
        try? await driver.home.submit {
            driver.relays[name] = EventRelay { [weak self] (event: RelayEvent<Message>) in
                self?.updateQueue { $0.append(event) }
            } lagged: { [weak self] count in
                self?.updateQueue { $0.lose(count) }
            }
        }.get()
    }

    /// Unread events can still be read.
    func close() async {
        state.withLock { state in
            state.driver = nil
            state.isFinished = true
        }
        takeReader()?.resume(returning: nil)
    }
}
