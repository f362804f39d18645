import StarlingPrimitives

/// The reason why an operation on a peer or a topic failed.
public enum MessageError: Error, Hashable, Sendable, CustomStringConvertible {
    /// No session was established. The text has the cause and the remedy.
    case connectionFailed(String)
    /// The peer disconnected before the operation completed.
    case disconnected
    /// No response arrived within the timeout.
    case timedOut(Duration)
    /// The peer didn't read this node's earlier messages within the timeout, so the message wasn't sent.
    case backpressure(Duration)
    /// The peer has no handler for requests, or accepts no streams, with this name.
    case unsupported(String)
    /// The peer is overloaded and didn't handle the request, or the connection has too many streams. Retry later.
    case busy
    /// The peer's handler failed, or the peer aborted a stream. The text comes from the peer.
    case rejected(String)
    /// A value can't be encoded, or a response can't be decoded.
    case coding(String)
    /// The encoded message exceeds `MessageProtocol.maxMessageBytes`.
    case tooLarge(bytes: Int)
    /// The node already subscribes to the topic, or to the maximum number of topics.
    case subscriptionRefused(String)
    /// The subscription has ended.
    case unsubscribed
    /// The task was cancelled.
    case cancelled
    /// The node has stopped.
    case stopped

    /// The `connectionFailed` error for a closed port.
    public static let connectionRefused: Self = .connectionFailed(
        "connection refused; check that the other node is running, and listens on the address and port in its URL")

    /// The `connectionFailed` error for a node without a free slot. Discovery still bootstraps from that node, so
    /// topics can find neighbours.
    public static let peerFull: Self = .connectionFailed(
        "the other node is full (too many peers); retry later, connect to another node, or raise the other node's maxPeers"
    )

    /// The `connectionFailed` error for a byte stream that this node has aborted, or for a write after `finish`.
    public static let streamClosed: Self = .connectionFailed("this node has closed the stream; open a new one")

    public var description: String {
        switch self {
        case .connectionFailed(let reason), .coding(let reason), .subscriptionRefused(let reason): reason
        case .disconnected: "the peer has disconnected; connect again"
        case .timedOut(let timeout): "the peer didn't respond within \(timeout)"
        case .backpressure(let timeout):
            "the peer hasn't read earlier messages for \(timeout); check its link, and that it reads every type that this node sends"
        case .unsupported(let name): "the peer has no handler for \(name) requests or streams"
        case .busy: "the peer is overloaded; retry later"
        case .rejected(let reason): "the peer rejected the request: \(reason.visible)"
        case .tooLarge(let bytes):
            "the message has \(bytes) bytes, and the limit is \(MessageProtocol.maxMessageBytes); split it"
        case .unsubscribed: "the subscription has ended"
        case .cancelled: "the task was cancelled"
        case .stopped: "the node has stopped"
        }
    }
}

/// An error whose text a request handler sends to the requester, who receives it as `MessageError.rejected`.
///
/// The text of any other error stays on this node, because it may contain private details.
public struct RequestRejection: Error, Hashable, Sendable {
    /// The text for the requester. Only the first 1,024 bytes are sent.
    public let reason: String

    /// Creates a rejection. The remote peer can read `reason`, so it must not contain private details.
    public init(_ reason: String) { self.reason = reason }
}
