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
/// - `takeBytes`: while the socket is writable, and then `takeWrittenBytes`;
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

    var output: SendQueue = .init()
    var events: [ConnectionEvent] = []
    var ingress = IngressBudget()
    var duplicates: DuplicateFilter = DuplicateFilter()
    var pings: TokenBucket
    var timers: ConnectionTimers
    var arrivals: ArrivalMeter = .init()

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
        output.append(handshake: bytes)
        guard !bytes.isEmpty else { return }
        timers.outputBegan(now)
        arrivals.probe(now: now)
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
    package var hasBytes: Bool { output.bytes > 0 }

    /// Whether `takeEvents` would return anything.
    package var hasEvents: Bool { !events.isEmpty }

    /// Whether to read the socket. False once closed, and while too much output or too many events wait.
    package var wantsRead: Bool {
        !wantsClose && !ingress.isExhausted && output.bytes < limits.pausingOutputBytes
    }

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

    /// Removes and returns the next batch of bytes to write. Call it only when the socket is writable: until then, urgent messages
    /// can overtake others, and the time that bytes wait here measures how slowly the peer reads. If more remain, call
    /// `outputProgressed`.
    package mutating func takeBytes() -> [UInt8] {
        prepareBatch()
        return output.takeBatch()
    }

    /// Like `takeBytes()`, but lends the bytes for the call and keeps the buffer for reuse.
    package mutating func takeBytes<R>(_ body: (UnsafeRawBufferPointer) -> R) -> R {
        prepareBatch()
        return output.takeBatch(body)
    }

    private mutating func prepareBatch() {
        output.fillBatch(&codec)
        if !output.hasQueued { timers.outputTaken() }
    }

    /// Returns the number of bytes since the last call that belong to no capability: handshake, Hello, Ping, Pong and
    /// Disconnect. Senders of capability messages know their sizes (`OutboundMessage.frameBytes`).
    package mutating func takeControlBytes() -> Int { exchange(&output.controlBytes, with: 0) }

    /// Returns the size of the messages that have left the queue, once they amount to 256 KiB; otherwise 0 (`NodeInput.written`).
    package mutating func takeWrittenBytes() -> Int { output.takeWrittenBytes() }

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

    /// Returns what to report to the node's `Downlink`, if anything. Call it after each `receive`.
    package mutating func takeArrival() -> Arrival? { arrivals.unreported.take() }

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
            // An idle peer should cost little memory.
            codec?.releaseMemory()
            output.releaseMemory()
            arrivals.probe(now: now)
            send(code: BaseMessage.ping, payload: BaseMessage.emptyList(isCompressed: isCompressed), now: now)
        }
    }

    // MARK: The end

    /// Ends the connection once; later calls change nothing.
    ///
    /// - Parameter reason: the reason for a Disconnect, which needs a completed key exchange; nil to send none.
    mutating func end(_ cause: CloseCause, telling reason: DisconnectReason? = nil, now: Instant) {
        guard ending == .open else { return }
        let tells = reason != nil && codec != nil
        if let reason {
            output.fillBatch(upTo: .max, &codec)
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
            timers.flushBegan(now)
        } else {
            finish()
        }
    }

    private mutating func finish() {
        ending = .finished
        output.removeAll()
    }
}
