package import StarlingSansIO

extension PeerConnection {
    /// Queues messages (`SendQueue`). Messages of a capability that the peer doesn't share are dropped, and so are all
    /// messages before `ready` and after the end.
    package mutating func send(_ messages: [OutboundMessage], now: Instant) {
        guard case .ready(let codes) = phase else { return }
        for message in messages where ending == .open {
            guard let code = codes.code(capability: message.capability, id: message.id),
                let payload = isCompressed ? message.payload : message.rlp
            else {
                output.drop(message)
                continue
            }
            // Disconnect, because the peer may be waiting for the message.
            guard payload.count <= SendQueue.maxPayloadBytes else { return disconnect(.subprotocolError, now: now) }
            if !message.gossipKeys.isEmpty, !message.keepsDuplicates { duplicates.insert(message.gossipKeys, now: now) }
            output.append(message, code: code, payload: payload, &codec)
            outputGrew(now)
        }
    }

    /// Frames a message of the base protocol, whose payload is compressed unless the peer's version has no snappy.
    mutating func send(code: UInt64, payload: [UInt8], now: Instant) {
        output.append(code: code, payload: payload, &codec)
        if hasBytes { outputGrew(now) }
    }

    private mutating func outputGrew(_ now: Instant) {
        timers.outputBegan(now)
        if output.bytes > limits.maxOutputBytes { end(.outputOverflow, now: now) }
    }
}
