import Sidecar

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A connection to a program that listens on a Unix socket (docs/guides/plugins.md), for threads that may wait.
///
/// Every call has a deadline, so a program that hangs costs time, and nothing else.
struct PluginSocket: Sendable {
    private final class Descriptor: Sendable {
        let number: Int32

        init(_ number: Int32) { self.number = number }

        deinit { close(number) }
    }

    /// A program that has ended is an error, not a signal.
    #if canImport(Darwin)
        private static let flags = Int32(MSG_DONTWAIT)
    #else
        private static let flags = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)
    #endif

    private let path: String
    private let descriptor: Descriptor
    private var frames: SidecarFrames
    private var lines: PluginLineCodec

    /// Connects to the program.
    ///
    /// - Parameters:
    ///   - maxFrameBytes: the size of the largest frame or line that the program may send.
    ///   - deadline: when to give up if the program is there and takes no connections.
    /// - Throws: `lost` or `late`, with the reason.
    init(path: String, maxFrameBytes: Int, before deadline: ContinuousClock.Instant) throws(PluginError) {
        self.path = path
        frames = SidecarFrames(maxBytes: maxFrameBytes)
        lines = PluginLineCodec(maxBytes: maxFrameBytes)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let bytes = Array(path.utf8)
        guard bytes.count < MemoryLayout.size(ofValue: address.sun_path) else {
            throw .lost("the path \(path) is too long for a socket")
        }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
        #if canImport(Darwin)
            descriptor = Descriptor(socket(AF_UNIX, SOCK_STREAM, 0))
        #else
            // With a full queue of connections `connect` would wait for ever.
            let kind = SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
            descriptor = Descriptor(socket(AF_UNIX, Int32(kind), 0))
        #endif
        let number = descriptor.number
        while true {
            let result = withUnsafePointer(to: address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    connect(number, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
                }
            }
            guard result != 0 else { return }
            guard errno == EAGAIN || errno == EINTR else {
                throw .lost("no plugin is listening at \(path): \(Self.reason)")
            }
            guard ContinuousClock.now < deadline else {
                throw .late("the plugin at \(path) doesn't accept connections")
            }
            usleep(10_000)
        }
    }

    /// Sends a frame.
    func send(_ kind: UInt8, _ parts: [ArraySlice<UInt8>], before deadline: ContinuousClock.Instant)
        throws(PluginError)
    {
        let count = UInt32(clamping: parts.reduce(1) { $0 + $1.count }).bigEndian
        var frame = withUnsafeBytes(of: count) { Array($0) } + [kind]
        for part in parts { frame += part }
        try send(frame, before: deadline)
    }

    /// Sends bytes as they are.
    func send(_ frame: [UInt8], before deadline: ContinuousClock.Instant) throws(PluginError) {
        var sent = 0
        while sent < frame.count {
            let new = frame.withUnsafeBytes { all in
                #if canImport(Darwin)
                    Darwin.send(descriptor.number, all.baseAddress.map { $0 + sent }, all.count - sent, Self.flags)
                #elseif canImport(Musl)
                    Musl.send(descriptor.number, all.baseAddress.map { $0 + sent }, all.count - sent, Self.flags)
                #else
                    Glibc.send(descriptor.number, all.baseAddress.map { $0 + sent }, all.count - sent, Self.flags)
                #endif
            }
            if new > 0 { sent += new } else { try wait(for: POLLOUT, before: deadline, hasEnded: false) }
        }
    }

    /// Waits for the next frame.
    ///
    /// - Returns: its type and its content.
    mutating func receive(before deadline: ContinuousClock.Instant) throws(PluginError) -> (UInt8, ArraySlice<UInt8>) {
        while true {
            do throws(SidecarError) {
                if let frame = try frames.next(), let kind = frame.first { return (kind, frame.dropFirst()) }
            } catch {
                throw .broken("the plugin at \(path) sent \(error)")
            }
            frames.append(try receivePiece(before: deadline))
        }
    }

    /// Waits for the next line.
    ///
    /// - Returns: the line without its end.
    mutating func receiveLine(before deadline: ContinuousClock.Instant) throws(PluginError) -> [UInt8] {
        while true {
            if let line = try lines.next() { return line }
            lines.append(try receivePiece(before: deadline))
        }
    }

    private func receivePiece(before deadline: ContinuousClock.Instant) throws(PluginError) -> ArraySlice<UInt8> {
        var piece = [UInt8](repeating: 0, count: 1 << 14)
        while true {
            let new = piece.withUnsafeMutableBytes { recv(descriptor.number, $0.baseAddress, $0.count, Self.flags) }
            if new > 0 { return piece[..<new] }
            try wait(for: POLLIN, before: deadline, hasEnded: new == 0)
        }
    }

    /// Waits until the socket can go on after a call that has done nothing.
    ///
    /// - Parameter hasEnded: whether the call has found the end of the stream.
    private func wait(for events: some BinaryInteger, before deadline: ContinuousClock.Instant, hasEnded: Bool)
        throws(PluginError)
    {
        guard !hasEnded else { throw .lost("the plugin at \(path) has exited") }
        guard errno == EAGAIN || errno == EINTR else {
            throw .lost("the connection to the plugin at \(path) was lost: \(Self.reason)")
        }
        var waiting = pollfd(fd: descriptor.number, events: Int16(events), revents: 0)
        let isOver = PluginCall.isOver
        repeat {
            let left = ContinuousClock.now.duration(to: deadline) / .milliseconds(1)
            guard left > 0 else { throw .late("the plugin at \(path) didn't respond in time") }
            guard isOver?() != true else { throw .broken("the request to the plugin at \(path) was cancelled") }
            let pause = isOver == nil ? left : min(left, 100)
            if poll(&waiting, 1, Int32(pause.rounded(.up))) != 0 { return }
        } while true
    }

    private static var reason: String { String(cString: strerror(errno)) }
}

/// Why a program outside the node hasn't answered, as a sentence.
enum PluginError: Error, CustomStringConvertible {
    /// It isn't there, or has ended.
    case lost(String)
    /// It hasn't answered in time.
    case late(String)
    /// What it has sent isn't an answer.
    case broken(String)

    var description: String {
        switch self {
        case .lost(let text), .late(let text), .broken(let text): text
        }
    }
}
