import StarlingCapabilityPlugins

/// The framing of a plugin protocol. A value holds the receive buffer and the size limit of one connection.
protocol PluginCodec: Sendable {
    associatedtype Message: Sendable

    static func encode(_ message: Message) -> [UInt8]

    mutating func append(_ bytes: ArraySlice<UInt8>)

    /// Returns the next message, or nil if more bytes are needed.
    mutating func next() throws(PluginError) -> Message?
}

/// Binary frames: `length (4 bytes, big-endian) || type (1 byte) || payload` (docs/specs/plugin-frames.md).
struct PluginFrameCodec: PluginCodec {
    typealias Message = (type: UInt8, payload: ArraySlice<UInt8>)

    private var frames: SidecarFrames
    private let errorPrefix: String

    /// - Parameters:
    ///   - maxBytes: The size limit for a received frame, excluding its length prefix.
    ///   - errorPrefix: The text that precedes the description of an invalid frame.
    init(maxBytes: Int, errorPrefix: String = "") {
        frames = SidecarFrames(maxBytes: maxBytes)
        self.errorPrefix = errorPrefix
    }

    static func encode(_ frame: Message) -> [UInt8] {
        var bytes: [UInt8] = UInt32(clamping: 1 + frame.payload.count).wireBytes
        bytes.append(frame.type)
        bytes += frame.payload
        return bytes
    }

    mutating func append(_ bytes: ArraySlice<UInt8>) { frames.append(bytes) }

    mutating func next() throws(PluginError) -> Message? {
        do throws(SidecarError) {
            guard let frame = try frames.next(), let type = frame.first else { return nil }
            return (type, frame.dropFirst())
        } catch {
            throw .failed(errorPrefix + error.description)
        }
    }
}

/// Newline-delimited messages (docs/specs/consensus-plugin.md). A message excludes its newline.
struct PluginLineCodec: PluginCodec {
    private static let newline: UInt8 = UInt8(ascii: "\n")

    private let maxBytes: Int
    private var buffer: [UInt8] = []
    /// The length of the buffer's prefix that is known to contain no newline.
    private var searched: Int = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    static func encode(_ line: [UInt8]) -> [UInt8] { line + [newline] }

    mutating func append(_ bytes: ArraySlice<UInt8>) { buffer += bytes }

    mutating func next() throws(PluginError) -> [UInt8]? {
        let end: Int? = buffer[searched...].firstIndex(of: Self.newline)
        searched = end ?? buffer.count
        guard searched <= maxBytes else { throw .failed("it sent a line of more than \(maxBytes) bytes") }
        guard let end else { return nil }
        defer {
            buffer.removeFirst(end + 1)
            searched = 0
        }
        return Array(buffer[..<end])
    }
}

extension FixedWidthInteger {
    /// The integer's encoding in a frame: big-endian, with leading zeros.
    var wireBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}
