import Synchronization

/// The client side of a plugin's Unix socket: its path, its framing and a pool of idle connections.
///
/// Worker threads use blocking connections (`connect`, `withConnection`). Tasks use `withStream`.
final class PluginTransport<Codec: PluginCodec>: Sendable {
    /// A blocking connection. The socket closes when the last copy is released.
    struct Connection: Sendable {
        /// The deadline for `send` and `receive`.
        var deadline: ContinuousClock.Instant
        fileprivate let socket: PluginSocket
        fileprivate var codec: Codec

        func send(_ message: Codec.Message) throws(PluginError) {
            try socket.write(Codec.encode(message), before: deadline)
        }

        mutating func receive() throws(PluginError) -> Codec.Message {
            while true {
                if let message = try codec.next() { return message }
                codec.append(try socket.read(before: deadline))
            }
        }

        /// Throws `timedOut` if the deadline has passed. `receive` doesn't notice that while the plugin keeps sending.
        func checkDeadline() throws(PluginError) { try socket.check(deadline) }
    }

    let path: String
    /// The initial codec state of each connection.
    let codec: Codec
    private let maxIdleConnections: Int
    private let idle: Mutex<[Connection]> = Mutex([])

    init(path: String, codec: Codec, maxIdleConnections: Int = 0) {
        self.path = path
        self.codec = codec
        self.maxIdleConnections = maxIdleConnections
    }

    /// Opens a connection outside the pool.
    func connect(before deadline: ContinuousClock.Instant) throws(PluginError) -> Connection {
        Connection(deadline: deadline, socket: try PluginSocket(path: path, before: deadline), codec: codec)
    }

    /// Checks that the plugin accepts connections, and adds the new connection to the pool.
    func probe(timeout: Duration) throws(PluginError) { release(try connect(before: .now + timeout)) }

    /// Runs one request on a pooled or new connection. The connection returns to the pool unless `request` throws.
    ///
    /// If a pooled connection turns out to be closed, the plugin may have restarted. The transport then empties the pool, calls
    /// `onReconnect`, and runs `request` once more on a new connection with a new timeout.
    func withConnection<Response>(
        timeout: Duration, onReconnect: () -> Void = {}, _ request: (inout Connection) throws(PluginError) -> Response
    ) throws(PluginError) -> Response {
        if var connection = idle.withLock({ $0.popLast() }) {
            connection.deadline = .now + timeout
            do throws(PluginError) {
                let response: Response = try request(&connection)
                release(connection)
                return response
            } catch .disconnected {
                idle.withLock { $0 = [] }
                onReconnect()
            }
        }
        var connection: Connection = try connect(before: .now + timeout)
        let response: Response = try request(&connection)
        release(connection)
        return response
    }

    private func release(_ connection: Connection) {
        idle.withLock { idle in
            idle.append(connection)
            if idle.count > maxIdleConnections { idle.removeFirst() }
        }
    }
}

extension PluginTransport<PluginFrameCodec> {
    /// Creates a transport for binary frames whose framing errors name the plugin.
    convenience init(path: String, maxFrameBytes: Int, maxIdleConnections: Int = 0) {
        let codec: Codec = PluginFrameCodec(maxBytes: maxFrameBytes, errorPrefix: "the plugin at \(path) sent ")
        self.init(path: path, codec: codec, maxIdleConnections: maxIdleConnections)
    }
}
