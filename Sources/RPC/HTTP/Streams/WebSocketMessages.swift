package import NIOCore
package import NIOWebSocket

/// Reassembles a WebSocket client's frames into messages (RFC 6455, section 5).
package struct WebSocketMessages {
    package enum Event {
        case message([UInt8])
        /// A ping, whose payload the pong must echo.
        case ping(ByteBuffer)
        case pong
        /// A close frame, with its payload: the optional status code and reason.
        case closed(ByteBuffer)
    }

    let maxBytes: Int
    /// The fragments of a message that isn't complete.
    private var fragments: [UInt8]?

    package init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// The size of the fragments in bytes.
    package var heldBytes: Int { fragments?.count ?? 0 }

    /// Processes a frame. Returns nil for a fragment that doesn't complete its message.
    package mutating func take(_ frame: WebSocketFrame) throws(StreamEnd) -> Event? {
        guard frame.maskKey != nil else { throw .broken("a client's frames are masked") }
        guard !frame.rsv1, !frame.rsv2, !frame.rsv3 else { throw .broken("no extension was negotiated") }
        let bytes = frame.unmaskedData
        switch frame.opcode {
        case .text, .binary:
            guard fragments == nil else { throw .broken("a message begins before the end of another one") }
            fragments = []
        case .continuation: guard fragments != nil else { throw .broken("no message to continue") }
        case .ping: return .ping(bytes)
        case .pong: return .pong
        case .connectionClose: return .closed(bytes)
        default: throw .broken("unknown opcode")
        }
        guard heldBytes + bytes.readableBytes <= maxBytes else { throw .messageTooLarge(maxBytes: maxBytes) }
        fragments?.append(contentsOf: bytes.readableBytesView)
        guard frame.fin, let message = fragments else { return nil }
        fragments = nil
        return .message(message)
    }
}
