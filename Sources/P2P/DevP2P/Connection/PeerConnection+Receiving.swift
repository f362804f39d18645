import StarlingRLP
import StarlingRLPx
package import StarlingSansIO

extension PeerConnection {
    /// Processes bytes from the peer, in chunks of any size. After the end of the connection they are dropped.
    package mutating func receive(_ bytes: UnsafeRawBufferPointer, now: Instant) {
        switch phase {
        case .handshake: receiveHandshake(Array(bytes)[...], now)
        case .hello, .ready:
            codec?.append(bytes)
            openFrames(now)
            if case .ready = phase,
                arrivals.record(bytes.count, endsWithinFrame: codec?.isWithinFrame() == true, now: now)
            {
                timers.frameReceived(now)
            }
        case .ended: break
        }
    }

    /// Processes bytes from the peer, from an array.
    package mutating func receive(_ bytes: ArraySlice<UInt8>, now: Instant) {
        bytes.withUnsafeBytes { receive($0, now: now) }
    }

    // MARK: Key exchange

    private mutating func receiveHandshake(_ bytes: ArraySlice<UInt8>, _ now: Instant) {
        guard case .handshake(var handshake) = phase else { return }
        do {
            guard let (completed, answer) = try handshake.receive(bytes) else { return phase = .handshake(handshake) }
            output.append(handshake: answer)
            if !answer.isEmpty { arrivals.probe(now: now) }
            beginHello(completed, now)
        } catch {
            end(.protocolError(.handshake(error)), now: now)
        }
    }

    /// Sends Hello at once, without waiting for the peer's Hello or for the node's decision about the peer. That saves
    /// a round trip; a Disconnect may still follow.
    private mutating func beginHello(_ completed: Handshake.Completed, _ now: Instant) {
        // The frame holds a one-byte message code and the Hello.
        codec = FrameCodec(completed.secrets, maxContentBytes: 1 + Hello.maxBytes)
        codec?.append(completed.rest[...])
        remoteKey = completed.remoteKey
        phase = .hello
        timers.helloBegan(now)
        events.append(.identified(completed.remoteKey))
        send(code: BaseMessage.hello, payload: Hello(hello, publicKey: publicKey).rlp, now: now)
        openFrames(now)
    }

    // MARK: Frames

    /// Decrypts and handles buffered frames until more bytes are needed or the ingress budget is exhausted.
    mutating func openFrames(_ now: Instant) {
        do {
            while !ingress.isExhausted {
                switch phase {
                case .hello:
                    let first = try codec?.open { code, payload in
                        (code: code, payload: payload.withUnsafeBufferPointer { Array($0) })
                    }
                    guard let first else { return }
                    receiveFirst(first.code, first.payload, now)
                case .ready(let codes):
                    let isCompressed = isCompressed
                    let message = try codec?.open {
                        InboundMessage(code: $0, payload: $1, codes: codes, isCompressed: isCompressed)
                    }
                    guard let message else { return }
                    timers.frameReceived(now)
                    receive(message, codes, now)
                case .handshake, .ended: return
                }
            }
        } catch {
            end(error, now)
        }
    }

    private mutating func end(_ error: RLPxError, _ now: Instant) {
        if case .frameTooLarge(let bytes, let limit) = error, case .ready = phase {
            end(.oversizedMessage(bytes: bytes, limit: limit), now)
        } else {
            end(.frame(error), now)
        }
    }

    private mutating func end(_ error: ConnectionError, _ now: Instant) {
        end(.protocolError(error), telling: error.disconnectReason, now: now)
    }

    // MARK: Hello

    /// Handles the peer's first message: Hello, or Disconnect instead. By the specification neither is compressed.
    private mutating func receiveFirst(_ code: UInt64, _ payload: [UInt8], _ now: Instant) {
        switch code {
        case BaseMessage.hello:
            var reader = RLPReader(payload)
            do {
                try receive(Hello(from: &reader), now)
            } catch {
                end(.malformedHello(error), now)
            }
        case BaseMessage.disconnect: end(.remote(DisconnectReason(received: payload)), now: now)
        default: end(.helloExpected(code: code), now)
        }
    }

    private mutating func receive(_ remote: Hello, _ now: Instant) {
        guard let key = remote.publicKey else { return end(.invalidIdentity, now) }
        guard key == remoteKey else {
            return end(.local(.unexpectedIdentity), telling: .unexpectedIdentity, now: now)
        }
        // A peer of an older version doesn't know snappy (EIP-706). Nothing else differs; go-ethereum accepts any
        // version too.
        isCompressed = remote.version >= Hello.snappyVersion
        let codes = MessageCodes(local: hello.capabilities, remote: hello.usable(remote.capabilities))
        let said = PeerHello(
            clientID: remote.clientID, p2pVersion: remote.version, listenPort: remote.listenPort,
            capabilities: remote.capabilities, shared: codes.ranges.map(\.capability))
        remoteHello = said
        guard !codes.ranges.isEmpty else { return end(.local(.uselessPeer), telling: .uselessPeer, now: now) }
        phase = .ready(codes)
        codec?.maxContentBytes = codes.maxContentBytes
        ingress = IngressBudget(codes.ranges.map(\.limits), maxBytes: limits.maxBufferedBytes)
        timers.readyBegan(now)
        arrivals.probeAnswered(now: now)
        events.append(.ready(said))
    }

    // MARK: Messages

    private mutating func receive(_ message: InboundMessage, _ codes: MessageCodes, _ now: Instant) {
        switch message {
        case .capability(let place, let id, let payload):
            let capability: Int = codes.ranges[place].capability
            if duplicates.isCurrent(now: now),
                hello.capabilities[capability].isDuplicate?(id, payload, duplicates) == true
            {
                return
            }
            ingress.add(place: place, bytes: payload.count)
            events.append(.message(capability: capability, id: id, payload: payload))
        case .ping:
            guard pings.take(now: now) else { return end(.pingFlood, now) }
            send(code: BaseMessage.pong, payload: BaseMessage.emptyList(isCompressed: isCompressed), now: now)
        // go-ethereum answers with a Disconnect of the same reason; no client needs it.
        case .disconnect(let reason): end(.remote(reason), now: now)
        case .broken(let error): end(error, now)
        case .pong: arrivals.probeAnswered(now: now)
        case .ignored: break
        }
    }
}
