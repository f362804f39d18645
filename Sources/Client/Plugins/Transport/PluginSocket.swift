import StarlingLibC

/// A connected Unix socket. Each call blocks the thread until it completes or its deadline passes.
final class PluginSocket: Sendable {
    /// Writing to a plugin that has exited must return an error instead of raising SIGPIPE.
    #if canImport(Darwin)
        private static let flags: Int32 = Int32(MSG_DONTWAIT)
    #else
        private static let flags: Int32 = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)
    #endif

    private let path: String
    private let descriptor: Int32

    init(path: String, before deadline: ContinuousClock.Instant) throws(PluginError) {
        self.path = path
        descriptor = try Self.open(path, before: deadline)
    }

    deinit { close(descriptor) }

    /// Connects to `path` and returns a file descriptor that the caller owns.
    ///
    /// - Parameter deadline: When to stop retrying while the plugin's listen backlog is full.
    static func open(_ path: String, before deadline: ContinuousClock.Instant) throws(PluginError) -> Int32 {
        guard let address = UnixSocketAddress(path: path) else {
            throw .disconnected("the path \(path) is too long for a socket")
        }
        #if canImport(Darwin)
            let descriptor: Int32 = socket(AF_UNIX, SOCK_STREAM, 0)
        #else
            // A blocking `connect` would wait indefinitely while the backlog is full.
            let type: Int32 = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
            let descriptor: Int32 = socket(AF_UNIX, type, 0)
        #endif
        var isConnected: Bool = false
        defer { if !isConnected { close(descriptor) } }
        while true {
            isConnected = address.connectSocket(descriptor)
            if isConnected { return descriptor }
            guard shouldRetry else { throw .disconnected("no plugin is listening at \(path): \(lastError)") }
            guard ContinuousClock.now < deadline else {
                throw .timedOut("the plugin at \(path) doesn't accept connections")
            }
            usleep(10_000)
        }
    }

    /// Writes all of `bytes`.
    func write(_ bytes: [UInt8], before deadline: ContinuousClock.Instant) throws(PluginError) {
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            let count: Int = rest.withUnsafeBytes { send(descriptor, $0.baseAddress, $0.count, Self.flags) }
            if count > 0 { rest = rest.dropFirst(count) } else { try wait(for: POLLOUT, before: deadline) }
        }
    }

    /// Reads at least one byte.
    func read(before deadline: ContinuousClock.Instant) throws(PluginError) -> ArraySlice<UInt8> {
        var buffer: [UInt8] = [UInt8](repeating: 0, count: 1 << 14)
        while true {
            let count: Int = buffer.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress, $0.count, Self.flags) }
            if count > 0 { return buffer[..<count] }
            guard count < 0 else { throw .disconnected("the plugin at \(path) has exited") }
            try wait(for: POLLIN, before: deadline)
        }
    }

    /// Throws `timedOut` if the deadline has passed. Reads and writes check it only when they would block.
    func check(_ deadline: ContinuousClock.Instant) throws(PluginError) {
        guard ContinuousClock.now < deadline else { throw .timedOut("the plugin at \(path) didn't respond in time") }
    }

    /// Waits for the socket to become ready after a failed `send` or `recv`.
    private func wait(for events: some BinaryInteger, before deadline: ContinuousClock.Instant) throws(PluginError) {
        guard Self.shouldRetry else {
            throw .disconnected("the connection to the plugin at \(path) was lost: \(Self.lastError)")
        }
        var request: pollfd = pollfd(fd: descriptor, events: Int16(events), revents: 0)
        let isCancelled: (@Sendable () -> Bool)? = PluginCall.isCancelled
        while true {
            try check(deadline)
            guard isCancelled?() != true else { throw .failed("the request to the plugin at \(path) was cancelled") }
            let remaining: Double = max(0, ContinuousClock.now.duration(to: deadline) / .milliseconds(1))
            let milliseconds: Double = isCancelled == nil ? remaining : min(remaining, 100)
            if poll(&request, 1, Int32(milliseconds.rounded(.up))) != 0 { return }
        }
    }

    private static var shouldRetry: Bool { errno == EAGAIN || errno == EINTR }

    private static var lastError: String { String(cString: strerror(errno)) }
}
