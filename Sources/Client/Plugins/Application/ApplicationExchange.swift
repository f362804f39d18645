import StarlingApplications
import StarlingPrimitives

/// One call to an application plugin, on a connection of its own: the request, the plugin's state accesses and the result
/// (docs/specs/plugin-frames.md).
struct ApplicationExchange {
    /// The type of a connection's first frame.
    enum Request: UInt8 {
        case hello = 0x01
        case check = 0x02
        case execute = 0x03
        case query = 0x04
    }

    /// The types of the plugin's frames.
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

    private typealias Connection = PluginTransport<PluginFrameCodec>.Connection

    static let maxFrameBytes: Int = 4 << 20
    private static let version: UInt8 = 1
    /// The type of the node's response to `read`.
    private static let value: UInt8 = 0x11
    private static let nameBytes: Int = 16

    private let name: String
    private let transport: PluginTransport<PluginFrameCodec>
    private let deadline: ContinuousClock.Instant
    private(set) var hasTimedOut: Bool = false

    init(name: String, transport: PluginTransport<PluginFrameCodec>, timeout: Duration) {
        self.name = name
        self.transport = transport
        deadline = .now + timeout
    }

    /// Throws unless the plugin confirms that it serves the application.
    mutating func hello() throws(ApplicationError) {
        var connection: Connection = try open(.hello, number: 0, timestamp: 0, sender: .zero, [])
        let (reply, content): (Reply, ArraySlice<UInt8>) = try receive(from: &connection)
        guard reply == .done else { throw failure("reports: \(String(decoding: content, as: UTF8.self))") }
    }

    /// - Returns: The payload of the plugin's last frame.
    mutating func run(
        _ request: Request, _ payload: [UInt8], from sender: Address, on state: inout ApplicationState
    ) throws(ApplicationError) -> [UInt8] {
        var connection: Connection = try open(
            request, number: state.number, timestamp: state.timestamp, sender: sender, payload)
        while true {
            let (reply, content): (Reply, ArraySlice<UInt8>) = try receive(from: &connection)
            switch reply {
            case .done: return Array(content)
            case .refused: throw .refused(String(decoding: content, as: UTF8.self))
            case .failed: throw failure("has failed: \(String(decoding: content, as: UTF8.self))")
            case .read:
                let response: [UInt8] = try state.value(for: content).map { [1] + $0 } ?? [0]
                do throws(PluginError) { try connection.send((Self.value, response[...])) } catch {
                    throw record(error)
                }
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
                try state.charge(UInt64(bigEndianBytes: content))
            }
        }
    }

    /// Connects and sends the request.
    private mutating func open(
        _ request: Request, number: UInt64, timestamp: UInt64, sender: Address, _ payload: [UInt8]
    ) throws(ApplicationError) -> Connection {
        var content: [UInt8] = [Self.version]
        content += (Array(name.utf8) + [UInt8](repeating: 0, count: Self.nameBytes)).prefix(Self.nameBytes)
        for field in [number.wireBytes, timestamp.wireBytes, sender.bytes, payload] { content += field }
        do throws(PluginError) {
            let connection: Connection = try transport.connect(before: deadline)
            try connection.send((request.rawValue, content[...]))
            return connection
        } catch {
            throw record(error)
        }
    }

    private mutating func receive(from connection: inout Connection) throws(ApplicationError) -> (
        Reply, ArraySlice<UInt8>
    ) {
        let frame: PluginFrameCodec.Message
        do throws(PluginError) {
            // Nothing else limits the number of frames that a plugin may send.
            try connection.checkDeadline()
            frame = try connection.receive()
        } catch {
            throw record(error)
        }
        guard let reply = Reply(rawValue: frame.type) else {
            throw failure("sent an unknown frame of type \(frame.type)")
        }
        return (reply, frame.payload)
    }

    /// Splits a payload into two fields. Its first `countBytes` bytes are the first field's length, in units of `unit` bytes.
    private func split(
        _ content: ArraySlice<UInt8>, countBytes: Int, unit: Int
    ) throws(ApplicationError) -> (ArraySlice<UInt8>, ArraySlice<UInt8>) {
        let size = unit * Int(bigEndianBytes: content.prefix(countBytes))
        guard countBytes + size <= content.count else { throw failure("sent a frame of the wrong length") }
        return (content.dropFirst(countBytes).prefix(size), content.dropFirst(countBytes + size))
    }

    private func failure(_ clause: String) -> ApplicationError {
        .unavailable("the plugin at \(transport.path) \(clause)")
    }

    /// Records a timeout, and converts a transport error to an application error.
    private mutating func record(_ error: PluginError) -> ApplicationError {
        if case .timedOut = error { hasTimedOut = true }
        return .unavailable("\(error)")
    }
}
