import Applications
import Primitives

/// The frames of one call of an application's program: the request, what the program does with the state, and the result
/// (docs/guides/applications.md).
struct ApplicationExchange {
    /// The first frame of a connection.
    enum Request: UInt8 {
        case hello = 0x01
        case check = 0x02
        case execute = 0x03
        case query = 0x04
    }

    /// The frames of the program.
    private enum Reply: UInt8 {
        case done = 0x81
        case refused = 0x82
        case failed = 0x8f
        case read = 0x91
        case write = 0x92
        case remove = 0x93
        case log = 0x94
        case charge = 0x95
    }

    private static let version: UInt8 = 1
    /// The node's answer to `read`.
    private static let value: UInt8 = 0x11
    private static let nameBytes = 16
    private static let maxFrameBytes = 4 << 20

    private let name: String
    private let path: String
    private let deadline: ContinuousClock.Instant
    /// Whether the program has taken too long.
    private(set) var isLate = false

    init(name: String, path: String, patience: Duration) {
        self.name = name
        self.path = path
        deadline = .now + patience
    }

    /// Throws unless the program says that it has the application.
    mutating func greet() throws(ApplicationError) {
        var socket = try open(.hello, number: 0, timestamp: 0, sender: .zero, [])
        let (reply, content) = try receive(from: &socket)
        guard reply == .done else { throw failure("reports: \(String(decoding: content, as: UTF8.self))") }
    }

    /// - Returns: the content of the program's last frame.
    mutating func run(
        _ request: Request, _ payload: [UInt8], from sender: Address, on state: inout ApplicationState
    ) throws(ApplicationError) -> [UInt8] {
        var socket = try open(request, number: state.number, timestamp: state.timestamp, sender: sender, payload)
        while true {
            let (reply, content) = try receive(from: &socket)
            switch reply {
            case .done: return Array(content)
            case .refused: throw .refused(String(decoding: content, as: UTF8.self))
            case .failed: throw failure("has failed: \(String(decoding: content, as: UTF8.self))")
            case .read:
                let value = try state.value(for: content)
                try send(Self.value, value.map { [1] + $0 } ?? [0], on: socket)
            case .write:
                let (key, value) = try split(content, countBytes: 4, unit: 1)
                try state.set(Array(value), for: key)
            case .remove: try state.set(nil, for: content)
            case .log:
                let (topics, data) = try split(content, countBytes: 1, unit: Hash32.byteCount)
                let starts = stride(from: topics.startIndex, to: topics.endIndex, by: Hash32.byteCount)
                let hashes = starts.compactMap { Hash32(topics[$0...].prefix(Hash32.byteCount)) }
                try state.log(topics: hashes, data: Array(data))
            case .charge:
                guard content.count == 8 else { throw failure("sent a frame of the wrong length") }
                try state.charge(content.reduce(0) { $0 << 8 | UInt64($1) })
            }
        }
    }

    private mutating func open(
        _ request: Request, number: UInt64, timestamp: UInt64, sender: Address, _ payload: [UInt8]
    ) throws(ApplicationError) -> PluginSocket {
        let socket: PluginSocket
        do throws(PluginError) {
            socket = try PluginSocket(path: path, maxFrameBytes: Self.maxFrameBytes, before: deadline)
        } catch {
            throw note(error)
        }
        var content = [Self.version]
        content += (Array(name.utf8) + [UInt8](repeating: 0, count: Self.nameBytes)).prefix(Self.nameBytes)
        for field in [number, timestamp] { content += withUnsafeBytes(of: field.bigEndian) { Array($0) } }
        try send(request.rawValue, content + sender.bytes + payload, on: socket)
        return socket
    }

    private mutating func send(_ kind: UInt8, _ content: [UInt8], on socket: PluginSocket) throws(ApplicationError) {
        do throws(PluginError) { try socket.send(kind, [content[...]], before: deadline) } catch { throw note(error) }
    }

    private mutating func receive(
        from socket: inout PluginSocket
    ) throws(ApplicationError) -> (Reply, ArraySlice<UInt8>) {
        do throws(PluginError) {
            // The socket looks at the deadline only while it waits, and a program may never stop sending.
            guard ContinuousClock.now < deadline else { throw .late("the plugin at \(path) didn't respond in time") }
            let (kind, content) = try socket.receive(before: deadline)
            guard let reply = Reply(rawValue: kind) else {
                throw .broken("the plugin at \(path) sent an unknown frame of type \(kind)")
            }
            return (reply, content)
        } catch {
            throw note(error)
        }
    }

    /// The two fields of a frame that begins with the length of the first, in units of `unit` bytes.
    private func split(
        _ content: ArraySlice<UInt8>, countBytes: Int, unit: Int
    ) throws(ApplicationError) -> (ArraySlice<UInt8>, ArraySlice<UInt8>) {
        let size = unit * content.prefix(countBytes).reduce(0) { $0 << 8 | Int($1) }
        guard countBytes + size <= content.count else { throw failure("sent a frame of the wrong length") }
        return (content.dropFirst(countBytes).prefix(size), content.dropFirst(countBytes + size))
    }

    private func failure(_ clause: String) -> ApplicationError { .unavailable("the plugin at \(path) \(clause)") }

    private mutating func note(_ error: PluginError) -> ApplicationError {
        if case .late = error { isLate = true }
        return .unavailable("\(error)")
    }
}
