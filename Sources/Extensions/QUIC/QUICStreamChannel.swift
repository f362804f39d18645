import CQUIC
import NIOCore
import StarlingPrimitives
import StarlingRuntime
import Synchronization

/// A QUIC stream as a SwiftNIO channel that behaves like a connected TCP socket.
///
/// It is active from its creation. A write's promise succeeds when its bytes fit into the send buffer, and closing
/// still delivers them.
///
/// It is `@unchecked Sendable`: the variables that aren't atomic or locked are only used on `eventLoop`.
final class QUICStreamChannel: Channel, ChannelCore, @unchecked Sendable {
    let allocator: ByteBufferAllocator = ByteBufferAllocator()
    let eventLoop: any EventLoop
    let localAddress: SocketAddress?
    let parent: (any Channel)? = nil

    private let connection: QUICConnection
    private let buffers: QUICLimits.Buffers
    private let closed: EventLoopPromise<Void>
    private let remote: Mutex<SocketAddress>
    private let active: Atomic<Bool> = Atomic(true)
    private let writable: Atomic<Bool> = Atomic(true)
    /// Set once, in the initializer. The pipeline releases the channel when its handlers are removed.
    private var storedPipeline: ChannelPipeline?

    fileprivate var allowsHalfClosure: Bool = false
    fileprivate private(set) var readsAutomatically: Bool = true
    private var isReadPending: Bool = false
    private var isInputClosed: Bool = false
    private var window: Int = Int(QUIC_INITIAL_WINDOW)

    private var isOutputClosed: Bool = false
    private var writtenCount: Int = 0
    /// The promises of writes that don't fit into the send buffer yet, with the stream offsets of their ends.
    private var promises: [(end: Int, promise: EventLoopPromise<Void>)] = []

    init(_ connection: QUICConnection, on socket: QUICSocket, remote: Endpoint, buffers: QUICLimits.Buffers) {
        (self.connection, self.buffers) = (connection, buffers)
        eventLoop = socket.channel.eventLoop
        localAddress = socket.channel.localAddress
        self.remote = Mutex(SocketAddress(remote))
        closed = eventLoop.makePromise()
        storedPipeline = ChannelPipeline(channel: self)
    }

    // MARK: For the connection

    func readIfAutomatic() {
        if readsAutomatically, isActive, !isInputClosed { pipeline.read() }
    }

    func deliverInput() {
        if isReadPending { deliverBytes() }
        if connection.input.hasEnded, connection.input.isEmpty { deliverEnd() }
    }

    /// Completes promises and restores writability, after packets were sent or acknowledged.
    func updateOutput() {
        let backlog: quic_backlog = connection.backlog
        let excess: Int = max(0, backlog.unsent - buffers.unsent, backlog.unacknowledged - buffers.unacknowledged)
        let fitting: Int = promises.firstIndex { $0.end > writtenCount - excess } ?? promises.count
        if fitting > 0 {
            let completed: [EventLoopPromise<Void>] = promises[..<fitting].map(\.promise)
            promises.removeFirst(fitting)
            for promise in completed { promise.succeed() }
        }
        // With a margin, a writer isn't woken for every packet.
        if !isWritable, isActive, isBacklog(belowPercent: 75) { setWritable(true) }
    }

    func peerMoved(to address: Endpoint) { remote.withLock { $0 = SocketAddress(address) } }

    /// Like a socket after a hang-up, the channel delivers its remaining input even if no read is pending.
    func connectionEnded(_ error: QUICError) {
        deliverBytes()
        guard error == .closedByPeer else { return fail(error) }
        failPromises(error)
        deliverEnd()
    }

    private func deliverBytes() {
        guard isActive, let bytes = connection.input.take() else { return }
        isReadPending = false
        // The window grows only by the bytes that are read, so an unread stream can't occupy much memory.
        let growth: Int = max(0, min(bytes.readableBytes, buffers.receiveWindow - window))
        window += growth
        connection.allow(bytes.readableBytes + growth)
        pipeline.syncOperations.fireChannelRead(NIOAny(bytes))
        pipeline.syncOperations.fireChannelReadComplete()
        readIfAutomatic()
    }

    private func deliverEnd() {
        guard isActive, !isInputClosed else { return }
        isInputClosed = true
        if allowsHalfClosure { pipeline.syncOperations.fireUserInboundEventTriggered(ChannelEvent.inputClosed) }
        if !allowsHalfClosure || isOutputClosed { close0(error: ChannelError.eof, mode: .all, promise: nil) }
    }

    private func fail(_ error: QUICError) {
        guard isActive else { return }
        pipeline.syncOperations.fireErrorCaught(error)
        close0(error: error, mode: .all, promise: nil)
    }

    private func failPromises(_ error: any Error) {
        let failed: [EventLoopPromise<Void>] = promises.map(\.promise)
        promises = []
        for promise in failed { promise.fail(error) }
    }

    private func isBacklog(belowPercent percent: Int) -> Bool {
        let backlog: quic_backlog = connection.backlog
        return backlog.unsent * 100 < buffers.unsent * percent
            && backlog.unacknowledged * 100 < buffers.unacknowledged * percent
    }

    private func setWritable(_ isWritable: Bool) {
        writable.store(isWritable, ordering: .relaxed)
        pipeline.syncOperations.fireChannelWritabilityChanged()
    }

    fileprivate func setAutoRead(_ isOn: Bool) {
        guard isOn != readsAutomatically else { return }
        readsAutomatically = isOn
        if isOn { readIfAutomatic() } else { isReadPending = false }
    }

    // MARK: Channel

    var closeFuture: EventLoopFuture<Void> { closed.futureResult }
    var remoteAddress: SocketAddress? { remote.withLock { $0 } }
    var isActive: Bool { active.load(ordering: .relaxed) }
    var isWritable: Bool { writable.load(ordering: .relaxed) }
    var _channelCore: any ChannelCore { self }
    var syncOptions: (any NIOSynchronousChannelOptions)? { StreamOptions(channel: self) }

    var pipeline: ChannelPipeline {
        guard let storedPipeline else { preconditionFailure("the initializer creates the pipeline") }
        return storedPipeline
    }

    func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) -> EventLoopFuture<Void> {
        guard eventLoop.inEventLoop else { return eventLoop.flatSubmit { self.setOption(option, value: value) } }
        return eventLoop.makeCompletedFuture { try StreamOptions(channel: self).setOption(option, value: value) }
    }

    func getOption<Option: ChannelOption>(_ option: Option) -> EventLoopFuture<Option.Value> {
        eventLoop.submit { try StreamOptions(channel: self).getOption(option) }
    }

    // MARK: ChannelCore

    func write0(_ data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard isActive else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
        guard !isOutputClosed else { return promise?.fail(ChannelError.outputClosed) ?? () }
        let bytes: ByteBuffer = unwrapData(data)
        guard bytes.withUnsafeReadableBytes(connection.write) else {
            promise?.fail(QUICError.closedByPeer)
            return fail(.closedByPeer)
        }
        writtenCount += bytes.readableBytes
        if let promise { promises.append((writtenCount, promise)) }
        if isWritable, !isBacklog(belowPercent: 100) { setWritable(false) }
    }

    func flush0() { connection.schedule() }

    func read0() {
        isReadPending = true
        if !connection.input.isEmpty { connection.schedule() }
    }

    func close0(error: any Error, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard isActive else { return promise?.fail(ChannelError.alreadyClosed) ?? () }
        guard mode != .input else { return promise?.fail(ChannelError.operationUnsupported) ?? () }
        if mode == .output, !isInputClosed {
            guard !isOutputClosed else { return promise?.fail(ChannelError.outputClosed) ?? () }
            isOutputClosed = true
            connection.finishOutput()
            promise?.succeed()
            return pipeline.syncOperations.fireUserInboundEventTriggered(ChannelEvent.outputClosed)
        }
        active.store(false, ordering: .relaxed)
        connection.channelClosed()
        failPromises(error)
        promise?.succeed()
        pipeline.syncOperations.fireChannelInactive()
        pipeline.syncOperations.fireChannelUnregistered()
        // Handlers that are on the call stack still need their contexts.
        eventLoop.execute {
            self.removeHandlers(pipeline: self.pipeline)
            self.closed.succeed()
        }
    }

    func localAddress0() throws -> SocketAddress {
        guard let localAddress else { throw ChannelError.unknownLocalAddress }
        return localAddress
    }

    func remoteAddress0() throws -> SocketAddress { remote.withLock { $0 } }

    func register0(promise: EventLoopPromise<Void>?) { promise?.succeed() }

    func bind0(to: SocketAddress, promise: EventLoopPromise<Void>?) { promise?.fail(ChannelError.operationUnsupported) }

    func connect0(to: SocketAddress, promise: EventLoopPromise<Void>?) {
        promise?.fail(ChannelError.operationUnsupported)
    }

    func triggerUserOutboundEvent0(_ event: Any, promise: EventLoopPromise<Void>?) {
        promise?.fail(ChannelError.operationUnsupported)
    }

    /// Like a socket, the channel drops bytes and errors that no handler has consumed.
    func channelRead0(_ data: NIOAny) {}

    func errorCaught0(error: any Error) {}
}

/// The options of a stream: `autoRead` and `allowRemoteHalfClosure`.
private struct StreamOptions: NIOSynchronousChannelOptions {
    let channel: QUICStreamChannel

    func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) throws {
        switch (option, value) {
        case (is ChannelOptions.Types.AutoReadOption, let isOn as Bool): channel.setAutoRead(isOn)
        case (is ChannelOptions.Types.AllowRemoteHalfClosureOption, let isOn as Bool): channel.allowsHalfClosure = isOn
        default: throw ChannelError.operationUnsupported
        }
    }

    func getOption<Option: ChannelOption>(_ option: Option) throws -> Option.Value {
        let isOn: Bool? =
            switch option {
            case is ChannelOptions.Types.AutoReadOption: channel.readsAutomatically
            case is ChannelOptions.Types.AllowRemoteHalfClosureOption: channel.allowsHalfClosure
            default: nil
            }
        guard let isOn, let value = isOn as? Option.Value else { throw ChannelError.operationUnsupported }
        return value
    }
}
