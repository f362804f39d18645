import Logging
import NIOCore
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import Synchronization

/// Connects a `PeerConnection` to a socket: one per connection, on that connection's event loop.
///
///     unconnected --channelActive--> open --Disconnect written--> draining --> closed
///
/// After each batch of reads it passes the events to its owner, writes what the socket takes, and sets its timer.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `eventLoop`; `acknowledge` and `connectionFailed`, which
/// any thread may call, hop to it.
final class ConnectionHandler: ChannelInboundHandler, NIOScheduledCallbackHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Role: Sendable {
        case initiator(to: PublicKey)
        case recipient
    }

    private enum Stage {
        case unconnected
        case open
        /// The last bytes are being sent. Input is dropped until the peer closes or the timeout ends.
        case draining
        case closed
    }

    /// The flow control state of both directions.
    struct Flow {
        var isReading = true
        /// Whether the owner has paused delivery. Events queue in the connection, which then stops reading.
        var isPaused = false
        /// Whether `write` is running. A flush may change the channel's writability, which calls it again.
        var isWriting: Bool = false
        /// Whether a `FaultyLink` accepts no more output.
        var isLinkFull = false
    }

    /// The peer must read this much of a large write within each `ConnectionLimits.write`.
    private static let progressBytes: Int = 64 << 10

    let id: ConnectionID
    let role: Role
    let eventLoop: any EventLoop
    let setup: ConnectionSetup
    private let owner: any ConnectionOwner
    private let gauge: IngressGauge
    /// The time of the last read, and of the last liveness check that `awaitsAnswer` started, in nanoseconds.
    private let lastRead: Atomic<Int64> = .init(0)
    private let lastCheck: Atomic<Int64> = .init(0)

    private var stage = Stage.unconnected
    private var connection: PeerConnection?
    private var context: ChannelHandlerContext?
    /// The socket of a dial, until the handler is added to it.
    private var dialing: (any Channel)?
    private var timer = DeadlineTimer()
    private var pacer: SocketPacer?
    private(set) var isAborted = false
    private(set) var flow = Flow()
    /// Nil until the socket is open.
    private(set) var localEndpoint: Endpoint?
    private(set) var transport: String = "tcp"
    /// `TransportStream.remote`; nil for TCP.
    private(set) var streamRemote: Endpoint?
    /// `TransportStream.channelBinding`.
    private var binding: Hash32?
    /// Why the dial failed.
    private(set) var failure: (any Error)?

    init(id: ConnectionID, role: Role, on eventLoop: any EventLoop, setup: ConnectionSetup, owner: any ConnectionOwner)
    {
        self.id = id
        self.role = role
        self.eventLoop = eventLoop
        self.setup = setup
        self.owner = owner
        gauge = IngressGauge(limit: setup.maxUnhandledBytes)
    }

    // MARK: Owner calls on the event loop

    /// The peer's Hello, even if no capability is shared; nil before it, and after the end of the connection.
    var remoteHello: PeerHello? { connection?.remoteHello }

    /// Sends messages; after the end of the connection they are dropped.
    func send(_ messages: [OutboundMessage]) {
        guard stage == .open else { return }
        connection?.send(messages, now: now)
        drainEffects()
    }

    /// Ends the connection, with the reason for the peer if it is open. A dial is cancelled.
    func disconnect(_ reason: DisconnectReason) {
        switch stage {
        case .open:
            connection?.disconnect(reason, now: now)
            drainEffects()
        case .unconnected: abort()
        case .draining, .closed: break
        }
    }

    /// Checks that the peer still responds, with a short timeout.
    func checkLiveness() {
        guard stage == .open else { return }
        connection?.demandAnswer(now: now)
        drainEffects()
    }

    /// Stops or resumes passing events to the owner.
    func pause(_ isPaused: Bool) {
        flow.isPaused = isPaused
        drainEffects()
    }

    /// Closes the socket immediately, without sending the remaining output; during a dial, as soon as it is open.
    func abort() {
        isAborted = true
        context?.close(promise: nil)
        dialing?.close(promise: nil)
    }

    /// Registers a socket that `begin` will be called with, so that `abort` can close it.
    func registerDial(on channel: any Channel) throws(ChannelError) {
        guard !isAborted else { throw .ioOnClosedChannel }
        dialing = channel
    }

    /// Attaches the handler to a connected socket.
    func begin(on channel: any Channel) throws {
        dialing = nil
        guard channel.isActive else { throw ChannelError.ioOnClosedChannel }
        try channel.pipeline.syncOperations.addHandler(self)
        if let context { channelActive(context: context) }
    }

    /// Attaches the handler to a stream of a transport other than TCP.
    func begin(on stream: TransportStream) {
        transport = stream.protocolName ?? transport
        streamRemote = stream.remote
        binding = stream.channelBinding
        // A channel that closes without having become active sends no event.
        stream.channel.closeFuture.whenComplete { _ in self.finish() }
        guard (try? stream.channel.pipeline.syncOperations.addHandler(self)) != nil else { return }
        if stream.channel.isActive, let context { channelActive(context: context) }
    }

    // MARK: Owner calls on any thread

    /// Reports that the owner has handled events of this weight.
    func acknowledge(_ weight: Int) {
        guard gauge.subtract(weight) else { return }
        eventLoop.execute { self.drainEffects() }
    }

    /// Whether nothing has arrived since `start`. Starts a liveness check unless one is running.
    ///
    /// A check that the peer has answered counts for a second, so that repeated calls don't cause a flood of pings.
    func awaitsAnswer(since start: Instant) -> Bool {
        let read: Int64 = lastRead.load(ordering: .relaxed)
        let check: Int64 = lastCheck.load(ordering: .relaxed)
        guard read < start.nanoseconds else { return false }
        guard read >= check else { return true }
        guard start - Instant(nanoseconds: check) >= .seconds(1) else { return false }
        lastCheck.store(start.nanoseconds, ordering: .relaxed)
        eventLoop.execute { self.checkLiveness() }
        return true
    }

    /// Reports that the dial has failed.
    func connectionFailed(_ error: any Error) {
        setup.logger.trace("dial failed", metadata: ["connection": "\(id)", "error": "\(Dialer.reason(error))"])
        eventLoop.execute {
            self.failure = error
            self.finish()
        }
    }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        guard stage == .unconnected else { return }
        guard !isAborted else { return context.close(promise: nil) }
        stage = .open
        if context.channel is any SocketOptionProvider { context.channel.keepLittleUnsent() }
        pacer = SocketPacer(context.channel)
        localEndpoint = context.channel.localAddress.flatMap { Endpoint($0) }
        owner.connectionOpened(self)
        connection = setup.makeConnection(as: role, boundTo: binding, now: now)
        drainEffects()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = unwrapInboundIn(data)
        setup.bytes.addReceived(buffer.readableBytes)
        guard stage == .open else { return }
        let now = now
        lastRead.store(now.nanoseconds, ordering: .relaxed)
        buffer.withUnsafeReadableBytes { connection?.receive($0, now: now) }
        if let arrival = connection?.takeArrival() { owner.connection(self, measured: arrival) }
    }

    func channelReadComplete(context: ChannelHandlerContext) { drainEffects() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { drainEffects() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let backlog = event as? FaultyLink.Backlog else { return context.fireUserInboundEventTriggered(event) }
        flow.isLinkFull = backlog.isFull
        if !backlog.isFull { drainEffects() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection?.remoteClosed(now: now)
        finish()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        setup.logger.trace("socket failed", metadata: ["connection": "\(id)", "error": "\(error)"])
        context.close(promise: nil)
    }

    func handleScheduledCallback(eventLoop: some EventLoop) {
        timer.fired()
        connection?.deadlineReached(now: now)
        drainEffects()
    }

    var now: Instant { setup.clock.now(on: eventLoop) }

    // MARK: Effects

    /// Runs after each input: delivers events, writes output, pauses or resumes reading, and sets the timer.
    private func drainEffects() {
        guard stage == .open || stage == .draining else { return }
        deliverEvents()
        write()
        if let bytes = connection?.takeWrittenBytes(), bytes > 0 { owner.connection(self, wrote: bytes) }
        guard let context, let status = connection?.status, stage != .closed else { return }
        switch status.ending {
        case .open: setReading(wantsRead(status), context)
        // Reads to the end, because closing a socket with unread data sends a reset, and the peer could lose the
        // Disconnect.
        case .flushing: setReading(true, context)
        case .finished: return context.close(promise: nil)
        }
        timer.set(status.deadline, on: eventLoop, clock: setup.clock, calling: self)
    }

    /// If both ends had full outboxes and waited for the other one to read, neither would continue. So the end that
    /// dialed keeps reading, up to the hard limit of its outbox. Unsolicited peers can only fill the accepting end.
    private func wantsRead(_ status: PeerConnection.Status) -> Bool {
        if status.wantsRead { return true }
        guard case .initiator = role else { return false }
        // Without waiting events only the outbox can be the reason.
        return !status.hasEvents
    }

    private func setReading(_ wanted: Bool, _ context: ChannelHandlerContext) {
        guard wanted != flow.isReading else { return }
        flow.isReading = wanted
        do {
            try context.channel.syncOptions?.setOption(.autoRead, value: wanted)
        } catch {
            context.close(promise: nil)
        }
    }

    /// Passes events to the owner while it keeps up. Otherwise they stay in the connection, which then stops reading.
    private func deliverEvents() {
        while !flow.isPaused, connection?.status.hasEvents == true, gauge.hasCapacity() { deliverBatch() }
    }

    private func deliverBatch() {
        guard let events = connection?.takeEvents(now: now), !events.isEmpty else { return }
        let weight = events.reduce(0) { $0 + $1.weight }
        gauge.add(weight)
        owner.connection(self, received: events, weight: weight)
    }

    /// Writes while the socket is writable. Until then the messages stay in the connection, which orders them and limits their size
    /// and age.
    private func write() {
        guard !flow.isWriting else { return }
        flow.isWriting = true
        defer { flow.isWriting = false }
        while connection?.status.hasBytes == true, !flow.isLinkFull, let context, context.channel.isWritable {
            writeBatch(context)
            outputProgressed()
            if !context.channel.isWritable { pacer?.backlogBegan() }
        }
    }

    private func writeBatch(_ context: ChannelHandlerContext) {
        if let control = connection?.takeControlBytes(), control > 0 { setup.bytes.addControl(control) }
        let allocator = context.channel.allocator
        let buffer = connection?.takeBytes { bytes in
            var buffer = allocator.buffer(capacity: bytes.count)
            buffer.writeBytes(bytes)
            return buffer
        }
        guard var buffer else { return }
        setup.bytes.addSent(buffer.readableBytes)
        let isOpen = connection?.status.ending ?? .open == .open
        while buffer.readableBytes > Self.progressBytes, let part = buffer.readSlice(length: Self.progressBytes) {
            context.write(wrapOutboundOut(part)).whenSuccess { self.outputProgressed() }
        }
        guard !isOpen else { return context.writeAndFlush(wrapOutboundOut(buffer), promise: nil) }
        stage = .draining
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.whenComplete { _ in self.closeOutput() }
        context.writeAndFlush(wrapOutboundOut(buffer), promise: written)
    }

    private func outputProgressed() {
        let now = now
        connection?.outputProgressed(now: now)
    }

    /// Closes the sending half after the Disconnect. Then the peer closes the connection, or the timer does.
    private func closeOutput() {
        guard stage == .draining, let context else { return }
        let closed = context.eventLoop.makePromise(of: Void.self)
        closed.futureResult.whenFailure { _ in self.abort() }
        context.close(mode: .output, promise: closed)
    }

    /// The socket is closed. The remaining events go to the owner even if it doesn't keep up; their size is bounded.
    private func finish() {
        guard stage != .closed else { return }
        stage = .closed
        timer.cancel()
        pacer = nil
        while connection?.hasEvents == true { deliverBatch() }
        connection = nil
        dialing = nil
        owner.connectionClosed(self)
    }
}

extension ConnectionEvent {
    /// The approximate size in memory, in bytes.
    fileprivate var weight: Int {
        if case .message(_, _, let payload) = self { 64 + payload.count } else { 64 }
    }
}
