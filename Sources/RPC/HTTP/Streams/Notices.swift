import NIOCore
import NIOWebSocket

/// The encoded notifications for one subscription ID. They are encoded once, and all subscribers share the buffers.
package struct Notices: Sendable {
    /// The notifications as WebSocket frames.
    private(set) var frames = ByteBuffer()
    /// The notifications as lines, for the Unix socket.
    private(set) var lines = ByteBuffer()
    /// The size of these and all other notifications that are sent at the same moment, such as those of one block.
    let burstBytes: Int

    /// The size of a notification without its result, rounded up.
    package static let envelopeBytes: Int = 128

    /// - Parameters:
    ///   - results: the text of each notification's result.
    ///   - id: the subscription ID.
    package init(_ results: [[UInt8]], for id: String, burstBytes: Int = 0) {
        self.burstBytes = burstBytes
        let head = Array(
            #"{"jsonrpc":"2.0","method":"eth_subscription","params":{"subscription":"\#(id)","result":"#.utf8)
        for result in results {
            let start = lines.writerIndex
            lines.writeBytes(head)
            lines.writeBytes(result)
            lines.writeStaticString("}}")
            if let text = lines.viewBytes(at: start, length: lines.writerIndex - start) {
                frames.writeFrame(.text, text)
            }
            lines.writeStaticString("\n")
        }
    }
}
