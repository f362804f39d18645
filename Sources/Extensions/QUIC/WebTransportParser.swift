/// A violation of HTTP/3 or WebTransport by a browser.
package enum WebTransportError: Error, Hashable {
    /// The CONNECT stream starts with a frame that may not precede HEADERS.
    case unexpectedFrame(UInt64)
    case requestTooLarge
    /// The tab's stream lacks the WebTransport signal, or names another session.
    case invalidStreamPrefix
}

/// The part of HTTP/3 (RFC 9114) and WebTransport (draft-ietf-webtrans-http3-02) that a server of one stream needs.
///
/// The browser's first bidirectional stream carries the CONNECT request, and its second one is the tab's. The request's
/// headers are skipped, because any origin may connect to a public peer-to-peer port. Nothing is buffered.
package struct WebTransportParser: Sendable {
    package enum Event: Hashable, Sendable {
        /// The bytes need no action.
        case consumed
        /// The request is complete; send `response` on `connectStream`.
        case requestCompleted
        /// The bytes from this offset on belong to the tab. There may be none yet.
        case payload(offset: Int)
    }

    package static let connectStream: Int64 = 0
    package static let pageStream: Int64 = 4
    /// The limit for the request and the frames before it, in bytes.
    package static let maxRequestBytes: Int = 8192

    /// The server's control stream: its type, and a SETTINGS frame in which each value is 1.
    package static let controlStreamBytes: [UInt8] = {
        let settings: [[UInt8]] = [
            [0x08],  // Extended CONNECT (RFC 9220).
            [0x33],  // HTTP datagrams (RFC 9297), without which Chromium refuses the session.
            [0xab, 0x60, 0x37, 0x42],  // WebTransport of draft 2, for Chromium and Firefox.
            [0xc0, 0, 0, 0, 0xc6, 0x71, 0x70, 0x6a],  // The session limits of drafts 7 and 13, for Safari.
            [0x94, 0xe9, 0xcd, 0x29],
        ]
        let payload: [UInt8] = settings.flatMap { $0 + [1] }
        return [0x00, 0x04, UInt8(payload.count)] + payload
    }()

    /// A HEADERS frame with `:status 200` from QPACK's static table.
    package static let response: [UInt8] = [0x01, 0x03, 0x00, 0x00, 0xd9]

    private static let headersFrame: UInt64 = 0x01
    /// DATA, the frames of the control stream and of servers, and those reserved since HTTP/2. Unknown types are skipped.
    private static let forbiddenFrames: [UInt64] = [0x00, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08, 0x09, 0x0d]
    private static let streamSignal: UInt64 = 0x41

    private enum Request {
        case type
        case length(isHeaders: Bool)
        case payload(isHeaders: Bool, remaining: UInt64)
        case complete
    }

    private enum Prefix {
        case signal
        case session
        case complete
    }

    private var request: Request = .type
    private var requestInteger: VariableIntegerReader = VariableIntegerReader()
    private var requestBytes: Int = 0
    private var prefix: Prefix = .signal
    private var prefixInteger: VariableIntegerReader = VariableIntegerReader()

    package init() {}

    /// Reads the next bytes of a stream. Those of other streams, and those after the request, are ignored.
    package mutating func read(_ bytes: UnsafeRawBufferPointer, on stream: Int64) throws(WebTransportError) -> Event {
        switch stream {
        case Self.connectStream:
            for byte in bytes {
                if case .complete = request { break }
                try readRequest(byte)
                if case .complete = request { return .requestCompleted }
            }
            return .consumed
        case Self.pageStream:
            var offset: Int = 0
            while prefix != .complete, offset < bytes.count {
                try readPrefix(bytes[offset])
                offset += 1
            }
            return prefix == .complete ? .payload(offset: offset) : .consumed
        default: return .consumed
        }
    }

    private mutating func readRequest(_ byte: UInt8) throws(WebTransportError) {
        guard requestBytes < Self.maxRequestBytes else { throw .requestTooLarge }
        requestBytes += 1
        switch request {
        case .type:
            guard let type = requestInteger.read(byte) else { return }
            guard !Self.forbiddenFrames.contains(type) else { throw .unexpectedFrame(type) }
            request = .length(isHeaders: type == Self.headersFrame)
        case .length(let isHeaders):
            guard let length = requestInteger.read(byte) else { return }
            guard length <= Self.maxRequestBytes - requestBytes else { throw .requestTooLarge }
            expectPayload(length, isHeaders: isHeaders)
        case .payload(let isHeaders, let remaining): expectPayload(remaining - 1, isHeaders: isHeaders)
        case .complete: break
        }
    }

    private mutating func expectPayload(_ length: UInt64, isHeaders: Bool) {
        request = length > 0 ? .payload(isHeaders: isHeaders, remaining: length) : isHeaders ? .complete : .type
    }

    private mutating func readPrefix(_ byte: UInt8) throws(WebTransportError) {
        guard let value = prefixInteger.read(byte) else { return }
        guard value == (prefix == .signal ? Self.streamSignal : UInt64(Self.connectStream)) else {
            throw .invalidStreamPrefix
        }
        prefix = prefix == .signal ? .session : .complete
    }
}

/// Decodes QUIC's variable-length integers (RFC 9000, section 16), one byte at a time.
private struct VariableIntegerReader {
    private var value: UInt64 = 0
    private var remaining: Int = 0

    /// Returns the integer after its last byte.
    mutating func read(_ byte: UInt8) -> UInt64? {
        if remaining == 0 {
            (value, remaining) = (UInt64(byte & 0x3f), 1 << Int(byte >> 6))
        } else {
            value = value << 8 | UInt64(byte)
        }
        remaining -= 1
        return remaining == 0 ? value : nil
    }
}
