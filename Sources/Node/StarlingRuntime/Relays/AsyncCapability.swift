public import DevP2P
import NIOCore
import NodeCore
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
/// It is slower than a `Capability`: each event wakes a task on another executor, and each `send` goes to the node's
/// home loop and back, which takes microseconds instead of nanoseconds. Other messages may arrive between a message and
/// the response to it. It can't be simulated, because the order of tasks isn't deterministic. So write a consensus as a
/// `Capability`.
///
/// One task at a time may read. The unread messages are bounded; further ones are dropped, which the event `lost`
/// reports.
public final class AsyncCapability<Message: CapabilityMessage>: AsyncSequence, Sendable {
    /// An event: a peer joins or leaves, a message of a peer or of a topic, lost messages.
    public typealias Event = RelayQueue<Message>.Item
    /// As `Event`.
    public typealias Element = Event

    let relay: Relay<Message>
    private let state: Mutex<State>

    private struct State: Sendable {
        var queue: RelayQueue<Message>
        var reader: CheckedContinuation<Event?, Never>?
        var driver: NodeDriver?
        var isFinished = false
    }

    /// A capability that is to be registered with `NodeService.register`.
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

    /// Sends a message to one peer, and returns when the node has it. The message is dropped if the peer has left.
    public func send(_ message: Message, to peer: Peer) async { await tell(.send(message, to: peer.connection)) }

    /// Sends a message to all peers that share the capability.
    public func broadcast(_ message: Message) async { await tell(.broadcast(message)) }

    /// Reports an offence to the peer book, which may end the connection.
    public func report(_ offence: Offence, by peer: Peer) async {
        await tell(.report(offence, by: peer.connection))
    }

    /// Reports a merit to the peer book, so that the peer is less likely to be replaced.
    public func credit(_ merit: Merit, to peer: Peer) async { await tell(.credit(merit, to: peer.connection)) }

    /// Ends the connection, for all capabilities.
    public func disconnect(_ peer: Peer, _ reason: DisconnectReason) async {
        await tell(.disconnect(peer.connection, reason))
    }

    /// Subscribes to a topic: its messages, which may come from nodes several hops away, are events from now on.
    /// Ignored if another capability of this node has subscribed to it, or the node has too many topics.
    public func subscribe(to topic: Topic) async { await tell(.subscribe(topic)) }

    /// Ends the subscription to a topic.
    public func unsubscribe(from topic: Topic) async { await tell(.unsubscribe(topic)) }

    /// Publishes a message on a topic that this capability has subscribed to.
    public func publish(_ bytes: [UInt8], on topic: Topic) async { await tell(.publish(bytes, on: topic)) }

    /// Decides whether a topic's message is relayed. Without a verdict within about ten seconds it isn't.
    public func judge(_ message: TopicMessage, _ verdict: TopicVerdict) async {
        await tell(.judge(message.id, verdict))
    }

    private func tell(_ command: RelayCommand<Message>) async {
        guard let driver = state.withLock({ $0.driver }) else { return }
        let name = relay.descriptor.name
        try? await driver.home.submit { driver.handle(.command(name, command)) }.get()
    }

    // MARK: From the node

    /// The reader of the events; one task at a time may use it.
    public func makeAsyncIterator() -> Iterator { Iterator(capability: self) }

    /// Reads the events.
    public struct Iterator: AsyncIteratorProtocol {
        let capability: AsyncCapability

        /// The next event; nil after the node has stopped, or if the task is cancelled.
        public func next() async -> Event? { await capability.next() }
    }

    private func next() async -> Event? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { reader in
                let event: Event?? = state.withLock { state in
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

    private func takeReader() -> CheckedContinuation<Event?, Never>? {
        state.withLock { state in
            defer { state.reader = nil }
            return state.reader
        }
    }

    private func take(_ event: RelayEvent<Message>) {
        let waiting: (CheckedContinuation<Event?, Never>, Event)? = state.withLock { state in
            state.queue.append(event)
            guard let reader = state.reader, let next = state.queue.popFirst() else { return nil }
            state.reader = nil
            return (reader, next)
        }
        if let (reader, event) = waiting { reader.resume(returning: event) }
    }
}

extension AsyncCapability: RelayAttachment {
    func open(on driver: NodeDriver) async throws(BindError) {
        state.withLock { $0.driver = driver }
        let name = relay.descriptor.name
        try? await driver.home.submit {
            driver.relays[name] = { [weak self] value in
                if let event = value as? RelayEvent<Message> { self?.take(event) }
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
