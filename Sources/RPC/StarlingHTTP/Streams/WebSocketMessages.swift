package import NIOCore
package import NIOWebSocket

/// Puts the frames of a WebSocket's client together to messages (RFC 6455, section 5).
package struct WebSocketMessages {
    package enum Event {
        case message([UInt8])
        /// To be answered with the same bytes.
        case ping(ByteBuffer)
        case pong
        /// With the bytes of its reason, if it has one.
        case closed(ByteBuffer)
    }

    let maxBytes: Int
    /// The fragments of a message that isn't complete.
    private var fragments: [UInt8]?

    package init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// The size of the fragments in bytes.
    package var heldBytes: Int { fragments?.count ?? 0 }

    /// - Returns: nil for a fragment after which others come.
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
