import DequeModule
import NIOCore
import StarlingPrimitives

/// The channel handler that serves the messages of a persistent connection (WebSocket or Unix socket).
///
/// It handles several messages concurrently, so that a short call needn't wait for a long one. Clients match the
/// responses by ID.
///
/// It is the last handler in the pipeline. The previous one decodes messages, and encodes `StreamOutput`.
final class CallStream: ChannelDuplexHandler {
    typealias InboundIn = [UInt8]
    typealias OutboundIn = StreamOutput
    typealias OutboundOut = StreamOutput

    /// Maximum number of messages that are handled concurrently.
    private static let maxRunning = 16

    private let service: StreamService
    private let client: IPAddress
    private let load: StreamLoad
    private var context: ChannelHandlerContext?
    /// Messages that haven't started. Reading pauses while there are any, and while the channel isn't writable.
    private var waiting: Deque<[UInt8]> = []
    private var running: [UInt64: Task<Void, Never>] = [:]
    private var nextID: UInt64 = 0
    /// The total size of the responses that the socket hasn't completely accepted.
    private var responseBytes = 0
    private var backlog: NoticeBacklog
    private var isReadDue = false
    /// Whether the connection closes once the messages received so far are answered.
    private var isLast = false
    private var isOver = false
    private var readerCheck: Scheduled<Void>?
    private var expiry: Scheduled<Void>?

    init(_ service: StreamService, for client: IPAddress, _ load: StreamLoad) {
        (self.service, self.client, self.load) = (service, client, load)
        backlog = NoticeBacklog(maxBytes: service.maxBacklogBytes)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        guard let lifetime = service.lifetime else { return }
        expiry = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(lifetime)) { self.end(.tokenExpired) }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        close()
    }

    // MARK: Messages

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isLast, !isOver else { return }
        let message = unwrapInboundIn(data)
        waiting.append(message)
        load.askedBytes += message.count
        load.clientSpoke()
        advance()
    }

    func read(context: ChannelHandlerContext) {
        isReadDue = true
        if isOver { readOn() } else { advance() }
    }

    private func readOn() {
        guard isReadDue else { return }
        isReadDue = false
        context?.read()
    }

    /// Starts waiting messages up to `maxRunning`, and resumes reading if none are left.
    private func advance() {
        guard let context, !isOver else { return }
        // A writable channel means that the client keeps up with the output.
        let isRead = context.channel.isWritable
        while isRead, running.count < Self.maxRunning, let message = waiting.popFirst() { answer(message, context) }
        if isRead, waiting.isEmpty { readOn() }
        if isLast, running.isEmpty, waiting.isEmpty { end(.stopping) }
    }

    private func answer(_ message: [UInt8], _ context: ChannelHandlerContext) {
        nextID += 1
        let (id, loop) = (nextID, context.eventLoop)
        let stream = NIOLoopBound(self, eventLoop: loop)
        let call = StreamCall(of: load.id)
        running[id] = Task(executorPreference: ServerLoop(loop)) { [service, client] in
            let response = await service.answer(message, client, call)
            loop.execute { stream.value.answered(id, message.count, response, call) }
        }
    }

    private func answered(_ id: UInt64, _ count: Int, _ response: [UInt8]?, _ call: StreamCall) {
        // A cancelled call may still have created a subscription, which must be removed.
        guard running.removeValue(forKey: id) != nil, let context else { return service.subscriptions.leave(load.id) }
        load.askedBytes -= count
        if let response {
            // Notifications are delivered on a later tick of the event loop, so they follow the response.
            if !call.ids.isEmpty { service.subscriptions.begin(call.ids, subscriber(context.eventLoop)) }
            send(response, context)
        }
        load.report()
        advance()
    }

    private func send(_ response: [UInt8], _ context: ChannelHandlerContext) {
        responseBytes += response.count
        let accepted = context.eventLoop.makePromise(of: Void.self)
        accepted.futureResult.assumeIsolated().whenComplete { _ in self.responseBytes -= response.count }
        context.writeAndFlush(wrapOutboundOut(.response(response)), promise: accepted)
    }

    // MARK: Subscriptions

    private func subscriber(_ loop: any EventLoop) -> Subscriber {
        let stream = NIOLoopBound(self, eventLoop: loop)
        return Subscriber(
            id: load.id, deliver: { notices in loop.execute { stream.value.deliver(notices) } },
            end: { reason in loop.execute { stream.value.end(reason) } })
    }

    private func deliver(_ notices: Notices) {
        guard let context, !isOver else { return }
        // Unsent responses don't count as backlog: a large response doesn't mean that the client is slow.
        guard backlog.admits(notices, waitingBytes: load.waitingBytes - responseBytes) else { return end(.slowReader) }
        context.writeAndFlush(wrapOutboundOut(.notices(notices)), promise: nil)
        load.report()
    }

    // MARK: Slow readers

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            readerCheck?.cancel()
            readerCheck = nil
        } else {
            watchReader(context)
        }
        load.report()
        advance()
        context.fireChannelWritabilityChanged()
    }

    /// Closes the connection if the client reads nothing for `readTimeout`.
    private func watchReader(_ context: ChannelHandlerContext) {
        let accepted = load.sentBytes - load.waitingBytes
        let loop = context.eventLoop.assumeIsolated()
        readerCheck = loop.scheduleTask(in: TimeAmount(service.readTimeout)) {
            guard let context = self.context else { return }
            guard self.load.sentBytes - self.load.waitingBytes == accepted else { return self.watchReader(context) }
            context.close(promise: nil)
        }
    }

    // MARK: Closing

    private func end(_ reason: StreamEnd) {
        guard !isOver else { return }
        close()
        context?.writeAndFlush(wrapOutboundOut(.end(reason)), promise: nil)
        // Keep reading and discarding input, to notice when the client closes its side.
        readOn()
    }

    private func close() {
        isOver = true
        expiry.take()?.cancel()
        for task in running.values { task.cancel() }
        (running, waiting) = ([:], [])
        load.askedBytes = 0
        service.subscriptions.leave(load.id)
        readerCheck?.cancel()
        readerCheck = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        close()
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed || event as? HTTPConnection.Stop == .finish {
            isLast = true
            advance()
        } else if event as? HTTPConnection.Stop == .cancel {
            for task in running.values { task.cancel() }
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let reason = error as? StreamEnd { end(reason) } else { context.close(promise: nil) }
    }
}

@available(*, unavailable)
extension CallStream: Sendable {}
