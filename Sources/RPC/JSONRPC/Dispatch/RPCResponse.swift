package import NIOCore
import StarlingHTTP

/// The response to a call or a batch. The results are copied only once, into the buffer that is sent.
package struct RPCResponse: Sendable {
    /// Copying more bytes than this takes too long for an event loop.
    private static let maxBytesOnLoop: Int = 256 << 10

    private let isBatch: Bool
    /// For each response object, its text up to the result or error, and that value.
    private var replies: [(head: [UInt8], value: [UInt8])] = []
    /// The size of the text so far.
    private(set) var byteCount: Int = 0

    init(isBatch: Bool) { self.isBatch = isBatch }

    /// The response to a request that isn't a valid call or batch.
    init(_ error: RPCError) {
        isBatch = false
        append(.failure(error), id: .null)
    }

    var isEmpty: Bool { replies.isEmpty }

    /// Adds the response to a call.
    ///
    /// - Parameters:
    ///   - result: the text of the result, or the error.
    ///   - id: nil for a notification, which gets no response.
    mutating func append(_ result: Result<[UInt8], RPCError>, id: JSON?) {
        guard let id else { return }
        var head: [UInt8] = []
        head.reserveCapacity(48)
        if isBatch { head.append(isEmpty ? UInt8(ascii: "[") : UInt8(ascii: ",")) }
        head += #"{"jsonrpc":"2.0","id":"#.utf8
        id.write(to: &head)
        let value: [UInt8]
        switch result {
        case .success(let text):
            head += #","result":"#.utf8
            value = text
        case .failure(let error):
            head += #","error":"#.utf8
            value = error.json.encoded
        }
        replies.append((head, value))
        byteCount += head.count + value.count + 1
    }

    /// Returns the text for an HTTP body.
    package func buffer() async -> ByteBuffer {
        byteCount <= Self.maxBytesOnLoop ? text : await ServerLoop.leave { text }
    }

    /// Returns the text for a WebSocket or Unix socket message.
    package func bytes() async -> [UInt8] {
        byteCount <= Self.maxBytesOnLoop ? Array(buffer: text) : await ServerLoop.leave { Array(buffer: text) }
    }

    var text: ByteBuffer {
        var text: ByteBuffer = ByteBufferAllocator().buffer(capacity: byteCount + 1)
        for (head, value) in replies {
            head.withUnsafeBytes { _ = text.writeBytes($0) }
            value.withUnsafeBytes { _ = text.writeBytes($0) }
            text.writeInteger(UInt8(ascii: "}"))
        }
        if isBatch { text.writeInteger(UInt8(ascii: "]")) }
        return text
    }
}
