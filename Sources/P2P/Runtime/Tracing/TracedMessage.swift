import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO

/// A message in a trace. It shares its payload with the node, and only the trace's reader decodes it.
package struct TracedMessage: Sendable {
    enum Content: Sendable {
        case received([UInt8])
        case sent(OutboundMessage)
    }

    /// Unix time.
    package let time: Instant
    package let peer: NodeID
    package let kind: MessageKind
    let content: Content

    package var isSent: Bool { if case .sent = content { true } else { false } }

    /// The size of the uncompressed payload.
    package var byteCount: Int {
        switch content {
        case .received(let payload): payload.count
        case .sent(let message): message.byteCount
        }
    }

    /// - Complexity: decompresses a sent message.
    package var payload: [UInt8] {
        switch content {
        case .received(let payload): payload
        case .sent(let message): message.rlp ?? []
        }
    }

    /// The approximate size in memory, in bytes.
    var weight: Int { byteCount + 256 }
}
