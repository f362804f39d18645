package import StarlingPrimitives

/// An action that a `SocketProtocol` requests from the runtime.
package enum SocketEffect: Hashable, Sendable {
    /// Accept TCP connections on this port, or on any free one for 0. The response is `listening` or `bindFailed`.
    case listen(port: UInt16)
    /// Open the protocol's UDP socket. The response is `bound` or `bindFailed`.
    case bind(port: UInt16)
    /// Open a TCP connection. The response is `connected`, or `closed` within ten seconds.
    case dial(StreamID, to: Endpoint)
    /// Append bytes to a stream. The runtime closes a stream that has more than `maxUnsentBytes` without a `sent`.
    case send(StreamID, [UInt8])
    /// Close a stream or abandon its dial. Unsent bytes may be lost, and no further input refers to the stream.
    case close(StreamID)
    case sendDatagram([UInt8], to: Endpoint)
    /// Download over HTTP or HTTPS. The response is `fetched`.
    case fetch(ticket: UInt64, FetchRequest)
    /// Abort a download. Its `fetched` still follows.
    case cancelFetch(ticket: UInt64)
    /// Look up a host name. The response is `resolved`. Each lookup has a thread, so the protocol must limit their number.
    case resolve(host: String)
    /// Wait until the node's upload limits allow this many bytes of bulk data, at the lowest priority. The response is
    /// `uploadGranted`. Only one request may be pending. Other bytes are sent at once, and count against the limits too.
    case requestUpload(bytes: Int)

    package static let maxUnsentBytes: Int = 4 << 20
}

/// Identifies a TCP connection of a `SocketProtocol`.
public struct StreamID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// The protocol numbers the streams that it dials, and never reuses a number.
    package static func dialed(_ number: UInt64) -> StreamID { StreamID(rawValue: number << 1) }

    /// The runtime numbers the streams that it accepts.
    package static func accepted(_ number: UInt64) -> StreamID { StreamID(rawValue: number << 1 | 1) }

    package var isAccepted: Bool { rawValue & 1 == 1 }

    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
