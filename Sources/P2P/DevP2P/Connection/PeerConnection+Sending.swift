import StarlingRLPx
package import StarlingSansIO

extension PeerConnection {
    /// Frames messages, in order. Messages of a capability that the peer doesn't share are dropped, and so are all
    /// messages before `ready` and after the end.
    package mutating func send(_ messages: [OutboundMessage], now: Instant) {
        guard case .ready(let codes) = phase else { return }
        for message in messages {
            guard let code = codes.code(capability: message.capability, id: message.id) else { continue }
            guard let payload = isCompressed ? message.payload : message.rlp else { continue }
            if !message.gossipKeys.isEmpty { duplicates.insert(message.gossipKeys, now: now) }
            send(code: code, payload: payload, now: now)
        }
    }

    /// Frames a payload that is already in the form for this peer: compressed, unless the peer's version has no snappy.
    mutating func send(code: UInt64, payload: [UInt8], now: Instant) {
        let before = output.count
        do {
            try codec?.seal(code: code, payload: payload.span, into: &output)
        } catch {
            // The message is too large for a frame. Disconnect, because the peer may be waiting for it.
            end(.local(.subprotocolError), telling: .subprotocolError, now: now)
            return
        }
        guard !output.isEmpty else { return }
        if code < BaseMessage.codeCount { controlBytes += output.count - before }
        timers.outputBegan(now)
        if output.count > limits.maxOutputBytes { end(.outputOverflow, now: now) }
    }
}
