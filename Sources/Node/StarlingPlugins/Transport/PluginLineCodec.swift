/// Cuts the bytes from a program into lines.
struct PluginLineCodec: Sendable {
    static let end = UInt8(ascii: "\n")

    private let maxBytes: Int
    private var buffer: [UInt8] = []
    /// The number of bytes in which no line ends.
    private var searched = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    mutating func append(_ bytes: some Sequence<UInt8>) { buffer += bytes }

    /// The next line without its end; nil if more bytes are needed.
    mutating func next() throws(PluginError) -> [UInt8]? {
        let end = buffer[searched...].firstIndex(of: Self.end)
        searched = end ?? buffer.count
        guard searched <= maxBytes else { throw .broken("it sent a line of more than \(maxBytes) bytes") }
        guard let end else { return nil }
        defer {
            buffer.removeFirst(end + 1)
            searched = 0
        }
        return Array(buffer[..<end])
    }
}
