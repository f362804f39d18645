package import StarlingPrimitives
import Synchronization

/// The configuration and the handler that a server's persistent connections (WebSocket and Unix socket) share.
package struct StreamService: Sendable {
    /// Maximum size of a client's message in bytes.
    let maxMessageBytes: Int
    /// How long a client may read nothing while output is waiting for it.
    let readTimeout: Duration
    /// Maximum size of a client's unread notifications in bytes; see `NoticeBacklog`.
    package let maxBacklogBytes: Int
    package let subscriptions: any SubscriptionSource
    /// The time until the client's token expires; nil if it needs none.
    package var lifetime: Duration?
    /// Returns the final message for a Unix socket, which has no close frame, or nil to send none.
    let closingMessage: @Sendable (StreamEnd) -> [UInt8]?
    /// Returns the response to a message; nil if it needs none. It starts on the connection's event loop.
    package let answer: @Sendable (_ message: [UInt8], _ client: IPAddress, _ call: StreamCall) async -> [UInt8]?

    package init(
        maxMessageBytes: Int, readTimeout: Duration, maxBacklogBytes: Int, subscriptions: any SubscriptionSource,
        closingMessage: @escaping @Sendable (StreamEnd) -> [UInt8]?,
        answer: @escaping @Sendable ([UInt8], IPAddress, StreamCall) async -> [UInt8]?
    ) {
        (self.maxMessageBytes, self.readTimeout, self.maxBacklogBytes) = (maxMessageBytes, readTimeout, maxBacklogBytes)
        (self.subscriptions, self.closingMessage, self.answer) = (subscriptions, closingMessage, answer)
    }
}

/// The context of one message on a persistent connection.
///
/// It collects the IDs of the subscriptions that the message creates. Their notifications follow the response.
package final class StreamCall: Sendable {
    /// The connection's ID.
    package let member: UInt64
    private let made = Mutex<[String]>([])

    init(of member: UInt64) { self.member = member }

    var ids: [String] { made.withLock { $0 } }

    package func note(_ id: String) { made.withLock { $0.append(id) } }
}

/// The output of a persistent connection, which `WebSocketConnection` or `SocketConnection` encodes.
enum StreamOutput: Sendable {
    case response([UInt8])
    case notices(Notices)
    /// Sends the reason, and closes the connection.
    case end(StreamEnd)
}

/// The reason why the server closes a persistent connection.
package enum StreamEnd: Error, Hashable {
    /// The server stops.
    case stopping
    /// The client has violated the protocol. The string describes the violation.
    case broken(String)
    case messageTooLarge(maxBytes: Int)
    /// The client reads more slowly than the node sends, or not at all.
    case slowReader
    /// A subscription can't continue without a gap. The string is the cause.
    case missedNotifications(String)
    case tokenExpired

    /// The message for the client.
    package var text: String {
        switch self {
        case .stopping: "the node is stopping"
        case .broken(let why): why
        case .messageTooLarge(let maxBytes): "message too large (more than \(maxBytes) bytes)"
        case .tokenExpired: "token is expired"
        case .missedNotifications(let why): "notifications are missing: \(why)"
        case .slowReader: "the client reads too slowly"
        }
    }
}
