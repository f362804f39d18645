package import StarlingEthCrypto
package import StarlingPrimitives
import StarlingRLPx
package import StarlingSansIO

/// One end of a devp2p connection, from the key exchange to Disconnect: bytes in, events out; messages in, bytes out.
///
///     handshake --ack or auth--> hello --Hello--> ready --Disconnect, error, timeout--> ended
///
/// The *driver* is the code that owns the socket and the timer. After every call it checks:
///
/// - `takeBytes`: when the socket is writable;
/// - `takeEvents`: when the node is ready for events, until there are none;
/// - `wantsRead`: while it is false, the driver doesn't read the socket;
/// - `deadline`: the driver calls `deadlineReached` then;
/// - `ending`: whether to close the socket, and when.
///
/// Nothing that a peer sends makes it trap, or makes it hold more memory than `ConnectionLimits` and the capabilities'
/// `IngressLimits` allow.
package struct PeerConnection: ~Copyable, Sendable {
    /// The state of the connection's shutdown.
    package enum Ending: Sendable, Equatable {
        /// The connection is open.
        case open
        /// Write the remaining bytes, then close the socket; close it at `deadline` in any case.
        case flushing
        /// Close the socket now.
        case finished
    }

    enum Phase: Sendable {
        case handshake(Authentication)
        case hello
        case ready(MessageCodes)
        case ended
    }

    let publicKey: PublicKey
    let hello: LocalHello
    let limits: ConnectionLimits

    var phase: Phase
    /// Set from the end of the key exchange to the end of the connection.
    var codec: FrameCodec?

    /// The peer's static key. The initiator knows it from the start, the recipient after the key exchange.
    package internal(set) var remoteKey: PublicKey?

    /// The peer's Hello, once received, even if its content ends the connection.
    package internal(set) var remoteHello: PeerHello?

    /// Whether and when to close the socket.
    package internal(set) var ending = Ending.open

    /// Whether payloads are compressed: both ends support a version of the base protocol with snappy.
    var isCompressed = true

    var output: [UInt8] = []
    var controlBytes = 0
    var events: [ConnectionEvent] = []
    var ingress = IngressBudget()
    var duplicates: DuplicateFilter = DuplicateFilter()
    var pings: TokenBucket
    var timers: ConnectionTimers
    var progress: TransferProgress = .init()

    /// Creates the initiator's end: the one that dialed the peer with `remoteKey`. Its first bytes are ready for
    /// `takeBytes`.
    ///
    /// If the key isn't on the curve, the connection has ended already.
    package init(
        initiatorTo remoteKey: PublicKey, identity: PrivateKey, hello: LocalHello, random: NodeRandom, now: Instant,
        limits: ConnectionLimits = .standard
    ) {
        self.init(
            phase: .ended, remoteKey: remoteKey, publicKey: identity.publicKey, hello: hello, now: now, limits: limits)
        do {
            var handshake = try Handshake(initiatorTo: remoteKey, identity: identity, random: random)
            begin(with: handshake.takeOutput(), now: now)
            phase = .handshake(.rlpx(handshake))
        } catch {
            ending = .finished
            events.append(.closed(.protocolError(.handshake(error))))
        }
    }

    /// Creates the recipient's end: the one that was dialed.
    package init(
        recipient identity: PrivateKey, hello: LocalHello, random: NodeRandom, now: Instant,
        limits: ConnectionLimits = .standard
    ) {
        self.init(
            phase: .handshake(.rlpx(Handshake(recipient: identity, random: random))), remoteKey: nil,
            publicKey: identity.publicKey, hello: hello, now: now, limits: limits)
    }

    /// Creates an end without encryption, whose messages have the same sizes as with it: for simulations.
    ///
    /// - Parameter remoteKey: the key of the dialed peer; nil at the recipient.
    package init(
        plainWith remoteKey: PublicKey?, identity: PrivateKey, hello: LocalHello, random: NodeRandom, now: Instant,
        limits: ConnectionLimits = .standard
    ) {
        var handshake = Handshake(plainWith: remoteKey, identity: identity, random: random)
        let first = handshake.takeOutput()
        self.init(
            phase: .handshake(.rlpx(handshake)), remoteKey: remoteKey, publicKey: identity.publicKey, hello: hello,
            now: now,
            limits: limits)
        begin(with: first, now: now)
    }

    /// Creates an end on a TLS transport. The nodes sign `binding`, its exported keying material (`KeyProof`).
    ///
    /// - Parameter remoteKey: the key of the dialed peer; nil at the recipient.
    package init(
        boundTo binding: Hash32, remoteKey: PublicKey?, identity: PrivateKey, hello: LocalHello, now: Instant,
        limits: ConnectionLimits = .standard
    ) {
        var proof: KeyProof = KeyProof(binding: binding, identity: identity, expecting: remoteKey)
        let first: [UInt8] = proof.takeOutput()
        self.init(
            phase: .handshake(.proof(proof)), remoteKey: remoteKey, publicKey: identity.publicKey, hello: hello,
            now: now, limits: limits)
        begin(with: first, now: now)
    }

    private mutating func begin(with bytes: [UInt8], now: Instant) {
        (output, controlBytes) = (bytes, bytes.count)
        if !bytes.isEmpty { timers.outputBegan(now) }
    }

    private init(
        phase: Phase, remoteKey: PublicKey?, publicKey: PublicKey, hello: LocalHello, now: Instant,
        limits: ConnectionLimits
    ) {
        self.phase = phase
        self.remoteKey = remoteKey
        self.publicKey = publicKey
        self.hello = hello
        self.limits = limits
        pings = TokenBucket(burst: limits.pingBurst, perSecond: limits.pingsPerSecond, now: now)
        timers = ConnectionTimers(limits, now: now)
    }

    // MARK: State for the driver

    /// Whether the connection has ended.
    package var wantsClose: Bool { ending != .open }

    /// Whether `takeBytes` would return anything.
    package var hasBytes: Bool { !output.isEmpty }

    /// Whether `takeEvents` would return anything.
    package var hasEvents: Bool { !events.isEmpty }

    /// Whether to read the socket. False once closed, while congested, and while too many events wait for the node.
    package var wantsRead: Bool {
        !wantsClose && !ingress.isExhausted && output.count < limits.pausingOutputBytes
    }

    /// Whether the peer reads more slowly than this node sends. Delay responses to it until the output has shrunk.
    package var isCongested: Bool { output.count >= limits.pausingOutputBytes }

    /// When to call `deadlineReached`. It moves with every frame, so a driver should leave an early timer as it is, and
    /// check again when it fires.
    package var deadline: Instant? {
        switch ending {
        case .open: timers.next(isReading: !ingress.isExhausted)
        case .flushing: timers.flush
        case .finished: nil
        }
    }

    // MARK: Results for the driver

    /// Removes and returns the bytes to write. Call it only when the socket is writable: the time that bytes wait here
    /// measures how slowly the peer reads.
    package mutating func takeBytes() -> [UInt8] {
        timers.outputTaken()
        defer { output = [] }
        return output
    }

    /// Like `takeBytes()`, but lends the bytes for the call and keeps the buffer for reuse.
    package mutating func takeBytes<R>(_ body: (UnsafeRawBufferPointer) -> R) -> R {
        timers.outputTaken()
        defer { output.removeAll(keepingCapacity: output.capacity <= Self.keptCapacity) }
        return output.withUnsafeBytes(body)
    }

    /// Returns the number of bytes since the last call that belong to no capability: handshake, Hello, Ping, Pong and
    /// Disconnect. Senders of capability messages know their sizes (`OutboundMessage.frameBytes`).
    package mutating func takeControlBytes() -> Int {
        defer { controlBytes = 0 }
        return controlBytes
    }

    /// Removes and returns the events, in order. If the connection had stopped reading because the node was behind,
    /// more may follow: call it until it returns none.
    package mutating func takeEvents(now: Instant) -> [ConnectionEvent] {
        let taken = events
        events = []
        if ingress.isExhausted {
            timers.frameReceived(now)
            ingress.refill()
            openFrames(now)
        } else {
            ingress.refill()
        }
        return taken
    }

    /// Returns whether a slow transfer from the peer has progressed since the last call; true at most once a second.
    package mutating func takeProgress() -> Bool { exchange(&progress.isUnreported, with: false) }

    /// The maximum capacity of an empty output buffer that is kept for reuse.
    private static let keptCapacity = 1 << 18

    // MARK: Input from the driver

    /// The socket has accepted a part of the bytes from `takeBytes`, so the peer is still reading.
    package mutating func outputProgressed(now: Instant) { timers.outputProgressed(now) }

    /// The peer has closed the TCP connection, or TCP has failed.
    package mutating func remoteClosed(now: Instant) {
        end(.network, now: now)
        finish()
    }

    /// Ends the connection. If the key exchange is complete, the peer gets a Disconnect.
    package mutating func disconnect(_ reason: DisconnectReason, now: Instant) {
        end(.local(reason), telling: reason, now: now)
    }

    /// Starts a liveness check: moves `deadline` to now, so that `deadlineReached` sends a ping.
    package mutating func demandAnswer(now: Instant) {
        if ending == .open { timers.demandAnswer(now) }
    }

    /// Handles timeouts. Does nothing before `deadline`.
    package mutating func deadlineReached(now: Instant) {
        guard ending == .open else {
            if timers.flush <= now { finish() }
            return
        }
        if let timedOut = timers.timedOut(now, phase: phase, isReading: !ingress.isExhausted) {
            end(.timeout(timedOut), telling: timedOut == .idle ? .timeout : nil, now: now)
        } else if case .ready = phase, timers.takePing(now) {
            releaseMemory()
            send(code: BaseMessage.ping, payload: BaseMessage.emptyList(isCompressed: isCompressed), now: now)
        }
    }

    /// Frees empty buffers whenever a ping is due, so that an idle peer costs little memory.
    private mutating func releaseMemory() {
        codec?.releaseMemory()
        if output.isEmpty { output = [] }
    }

    // MARK: The end

    /// Ends the connection once; later calls change nothing.
    ///
    /// - Parameter reason: the reason for a Disconnect, which needs a completed key exchange; nil to send none.
    mutating func end(_ cause: CloseCause, telling reason: DisconnectReason? = nil, now: Instant) {
        guard ending == .open else { return }
        let tells = reason != nil && codec != nil
        if let reason {
            let payload = reason.payload
            send(code: BaseMessage.disconnect, payload: isCompressed ? Snappy.compress(payload) : payload, now: now)
            // The Disconnect may have overflowed the output.
            guard ending == .open else { return }
        }
        phase = .ended
        codec = nil
        events.append(.closed(cause))
        if tells {
            ending = .flushing
            timers.flush = now + limits.flush
        } else {
            finish()
        }
    }

    private mutating func finish() {
        ending = .finished
        output = []
    }
}
