package import Primitives
import Synchronization

/// What the connections have in common that stay open, and on which both sides speak when they want: WebSocket and the Unix
/// socket.
package struct StreamService: Sendable {
    /// Maximum size of a client's message in bytes.
    let maxMessageBytes: Int
    /// How long a client may read nothing while something waits for it.
    let readTimeout: Duration
    /// Maximum size of what waits for a client when it is to be told more, in bytes.
    package let maxBacklogBytes: Int
    package let subscriptions: any SubscriptionSource
    /// The time until the client's token expires; nil if it needs none.
    package var lifetime: Duration?
    /// The last message on a Unix socket, which has no close frame; nil for none.
    let closingMessage: @Sendable (StreamEnd) -> [UInt8]?
    /// The response to the calls of a message; nil if there is none. It starts on the connection's event loop.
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

/// One message of a connection that stays open, and the subscriptions that its calls have made. These begin when the client has the
/// response with their ids.
package final class StreamCall: Sendable {
    /// The number of the connection.
    package let member: UInt64
    private let made = Mutex<[String]>([])

    init(of member: UInt64) { self.member = member }

    var ids: [String] { made.withLock { $0 } }

    package func note(_ id: String) { made.withLock { $0.append(id) } }
}

/// What the client of such a connection is sent. The handler next to the socket makes bytes of it.
enum StreamOutput: Sendable {
    case response([UInt8])
    case notices(Notices)
    /// The last words. Then the connection is closed.
    case end(StreamEnd)
}

/// Why the server ends such a connection.
package enum StreamEnd: Error, Hashable {
    /// The server stops.
    case stopping
    /// The client breaks the rules of the protocol, with a sentence that says how.
    case broken(String)
    case messageTooLarge(maxBytes: Int)
    /// The client reads more slowly than the node sends, or not at all.
    case slowReader
    case tokenExpired

    /// A sentence for the client.
    package var text: String {
        switch self {
        case .stopping: "the node is stopping"
        case .broken(let why): why
        case .messageTooLarge(let maxBytes): "message too large (more than \(maxBytes) bytes)"
        case .tokenExpired: "token is expired"
        case .slowReader: "the client reads too slowly"
        }
    }
}
