public import StarlingPrimitives

/// An input to a `SocketProtocol`. Inputs for a stream that the protocol has just closed may still arrive.
public enum SocketInput: Hashable, Sendable {
    case started
    case listening(port: UInt16)
    case bound(port: UInt16)
    /// A `listen` or `bind` effect has failed, for the given reason.
    case bindFailed(String)
    case accepted(StreamID, from: Endpoint)
    case connected(StreamID)
    /// The next bytes of a stream, split at arbitrary positions.
    case received(StreamID, [UInt8])
    /// The network has accepted this many more of the bytes from `send` effects.
    case sent(StreamID, bytes: Int)
    /// The peer has closed the stream, it has broken, or its dial has failed.
    case closed(StreamID)
    case datagram([UInt8], from: Endpoint)
    case fetched(ticket: UInt64, Result<[UInt8], FetchFailure>)
    /// The addresses of a host name; none if the lookup has failed.
    case resolved(host: String, [IPAddress])
    /// The response to `requestUpload`. It may grant fewer bytes than requested, but at least one.
    case uploadGranted(bytes: Int)
    case jobCompleted(ticket: UInt64)
    case deadlineReached
    /// The node is stopping, and closes all streams. Only jobs with `outlivesStop` still run.
    case stopping
}
